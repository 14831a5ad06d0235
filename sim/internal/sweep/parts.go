package sweep

import (
	"encoding/base64"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// part is a list element of a request that has a result of its own, or such a result.
type part struct {
	key     string // the names on its path, as in "/group/topic/3"; a result has its part's key
	topic   string // the topic on its path, if that is named by name
	path    []step
	at      any   // a pointer to the element in the request
	leaf    bool  // its type has no list of further parts
	invalid bool  // it names a topic or partition that cannot exist, or has an invalid value
	code    int16 // of a result
	hasCode bool
}

// step leads from a struct to an element of one of its lists.
type step struct{ field, index int }

// Names of lists whose elements are parts or results, and of fields that identify an element.
var (
	partLists = []string{
		"Topics", "TopicNames", "Partitions", "Groups", "GroupIDs", "TransactionalIDs", "Resources",
		"CoordinatorKeys", "Coordinators", "Users", "Markers", "Transactions", "TransactionStates",
		"Dirs", "Directories", "Deletions", "Upsertions", "Results",
		"Creations", "Filters", "Entries", "Members",
	}
	positionalLists = partLists[len(partLists)-5:] // unless their elements have a name
	partNames       = []string{
		"Topic", "TopicID", "TopidID", "Partition", "Group", "GroupID", "TransactionalID", "Key",
		"User", "Name", "Feature",
	}
)

// partsOf returns the parts of a request as a node sees it: without the fields of other versions.
func partsOf(req kmsg.Request) []part {
	decoded := copyOf(req)
	w := walk{byID: namesTopicsByID(decoded)}
	w.lists(reflect.ValueOf(decoded).Elem(), &part{})
	return w.parts
}

// resultsOf returns the list elements of a response that have an error code.
func resultsOf(req kmsg.Request, resp kmsg.Response) []part {
	w := walk{byID: namesTopicsByID(copyOf(req))}
	w.lists(reflect.ValueOf(resp).Elem(), &part{})
	return slices.DeleteFunc(w.parts, func(p part) bool { return !p.hasCode })
}

func copyOf(req kmsg.Request) kmsg.Request {
	decoded := kmsg.RequestForKey(req.Key())
	decoded.SetVersion(req.GetVersion())
	if err := decoded.ReadFrom(req.AppendTo(nil)); err != nil {
		panic("sweep: a drawn " + kmsg.NameForKey(req.Key()) + " does not decode: " + err.Error())
	}
	return decoded
}

func namesTopicsByID(decoded kmsg.Request) (byID bool) {
	eachStruct(reflect.ValueOf(decoded).Elem(), func(v reflect.Value) {
		if id := fieldOf(v, "TopicID"); id.IsValid() && !id.IsZero() {
			byID = true
		}
	})
	return byID
}

// walk collects the parts of one message.
type walk struct {
	byID  bool
	parts []part
}

// lists visits the parts below a struct, and reports whether its type has a list of parts.
func (w *walk) lists(v reflect.Value, parent *part) (has bool) {
	for i, name := range fieldsOf(v.Type()) {
		f := v.Field(i)
		if f.Kind() != reflect.Slice || !slices.Contains(partLists, name) {
			continue
		}
		has = true
		for j := range f.Len() {
			p := part{key: parent.key, topic: parent.topic, invalid: parent.invalid}
			p.path = append(slices.Clip(parent.path), step{i, j})
			w.element(name, j, f.Index(j), &p)
			p.leaf = f.Index(j).Kind() != reflect.Struct || !w.lists(f.Index(j), &p)
			if p.key != parent.key {
				w.parts = append(w.parts, p)
			}
		}
	}
	return has
}

// element extends a part's key by what identifies a list element.
func (w *walk) element(list string, position int, v reflect.Value, p *part) {
	if v.Kind() != reflect.Struct {
		p.name(list, v)
		return
	}
	p.code, p.hasCode = codeOf(v), fieldOf(v, "ErrorCode").IsValid()
	id, name := fieldOf(v, "TopicID", "TopidID"), fieldOf(v, "Topic")
	switch resource := fieldOf(v, "ResourceName"); {
	case id.IsValid() && (w.byID || !name.IsValid()):
		bytes := id.Interface().([16]byte)
		p.key += "/" + base64.RawURLEncoding.EncodeToString(bytes[:])
		p.invalid = p.invalid || [15]byte(bytes[:]) == [15]byte(missingTopicID[:])
	case list == "Resources" && resource.IsValid():
		kind := fieldOf(v, "ResourceType").Int()
		if p.key += "/" + strconv.FormatInt(kind, 10); kind == int64(kmsg.ConfigResourceTypeTopic) {
			list = "Topic"
		}
		p.name(list, resource)
	case list == "Markers":
		p.name(list, fieldOf(v, "ProducerID"))
	default:
		for i, field := range fieldsOf(v.Type()) {
			if slices.Contains(partNames, field) && v.Field(i).Kind() != reflect.Array {
				p.name(field, v.Field(i))
				return
			}
		}
		if slices.Contains(positionalLists, list) {
			p.key += "/#" + strconv.Itoa(position) + echoOf(v)
		}
	}
}

// echoOf returns what a result repeats of a part that has no name: a member, or a quota's entity.
func echoOf(v reflect.Value) string {
	names := []string{stringOf(fieldOf(v, "MemberID")), stringOf(fieldOf(v, "InstanceID"))}
	if entity := fieldOf(v, "Entity"); entity.IsValid() {
		for i := range entity.Len() {
			e := entity.Index(i)
			names = append(names, stringOf(fieldOf(e, "Type"))+"="+stringOf(fieldOf(e, "Name")))
		}
	}
	slices.Sort(names)
	return strings.TrimRight(" "+strings.TrimSpace(strings.Join(names, " ")), " ")
}

// name adds a name or number to the key. field is the name of its field or list.
func (p *part) name(field string, v reflect.Value) {
	if v.CanInt() {
		p.key += "/" + strconv.FormatInt(v.Int(), 10)
		isIndex := strings.HasPrefix(field, "Partition")
		p.invalid = p.invalid || isIndex && (v.Int() < 0 || v.Int() >= hugeIndex)
		return
	}
	name := stringOf(v)
	if p.key += "/" + name; strings.HasPrefix(field, "Topic") {
		p.topic = name
		p.invalid = p.invalid || name == missingTopic || slices.Contains(illegalTopics, name)
	}
}

// isAbove reports whether the key of another part or result extends this one.
func (p *part) isAbove(o *part) bool {
	return len(o.key) > len(p.key) && o.key[len(p.key)] == '/' && strings.HasPrefix(o.key, p.key)
}

func follow(v reflect.Value, path []step) reflect.Value {
	for _, s := range path {
		v = v.Field(s.field).Index(s.index)
	}
	return v
}

// only returns a copy of a request that has one part and no other.
func only(req kmsg.Request, p *part) kmsg.Request {
	alone := copyOf(req)
	v := reflect.ValueOf(alone).Elem()
	for _, s := range p.path {
		list := v.Field(s.field)
		list.Set(list.Slice(s.index, s.index+1))
		v = list.Index(0)
	}
	return alone
}

// hasResults reports whether a type has a list of parts with error codes, at any depth.
func hasResults(t reflect.Type) bool {
	for i, name := range fieldsOf(t) {
		if !slices.Contains(partLists, name) {
			continue
		}
		list := t.Field(i).Type
		if list.Kind() == reflect.Slice && list.Elem().Kind() == reflect.Struct &&
			(slices.Contains(fieldsOf(list.Elem()), "ErrorCode") || hasResults(list.Elem())) {
			return true
		}
	}
	return false
}

// eachStruct calls f for a struct and for all structs in its lists of parts.
func eachStruct(v reflect.Value, f func(reflect.Value)) {
	f(v)
	for i, name := range fieldsOf(v.Type()) {
		list := v.Field(i)
		if list.Kind() != reflect.Slice || !slices.Contains(partLists, name) {
			continue
		}
		for j := 0; j < list.Len() && list.Index(j).Kind() == reflect.Struct; j++ {
			eachStruct(list.Index(j), f)
		}
	}
}

// fieldNames caches fieldsOf for all runs of the process.
var fieldNames sync.Map

func fieldsOf(t reflect.Type) []string {
	if names, ok := fieldNames.Load(t); ok {
		return names.([]string)
	}
	names := make([]string, t.NumField())
	for i := range names {
		names[i] = t.Field(i).Name
	}
	fieldNames.Store(t, names)
	return names
}

// fieldOf returns a struct's first field that has one of the names, or the zero Value.
func fieldOf(v reflect.Value, names ...string) reflect.Value {
	for i, name := range fieldsOf(v.Type()) {
		if slices.Contains(names, name) {
			return v.Field(i)
		}
	}
	return reflect.Value{}
}

// codeOf returns a struct's error code; 0 if it has no such field.
func codeOf(v reflect.Value) int16 {
	if code := fieldOf(v, "ErrorCode"); code.IsValid() {
		return int16(code.Int())
	}
	return 0
}

// stringOf returns a string or a nullable string; null is empty.
func stringOf(v reflect.Value) string {
	if v = reflect.Indirect(v); !v.IsValid() {
		return ""
	}
	return v.String()
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
