// Package errorreply builds the response with which a broker fails a request with an error code,
// for any API and version. The test cluster injects such responses.
//
// It uses reflection on kmsg's structures, whose requests and responses name their fields alike.
package errorreply

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// New returns a response that has the code at the outermost level with a field for it: the
// response, or each of the request's groups, topics or partitions. It returns nil if the request's
// version has no such field, or if the request names nothing that could carry the code.
func New(req kmsg.Request, code int16) kmsg.Response {
	for _, depth := range depths(kmsg.Key(req.Key()), code) {
		failed := build(req, code, depth)
		if !bytes.Equal(failed.AppendTo(nil), build(req, 0, depth).AppendTo(nil)) {
			return failed
		}
	}
	return nil
}

// depths are the levels of nesting at which clients look for a code, the best one first.
func depths(api kmsg.Key, code int16) []int {
	switch {
	case api == kmsg.Fetch && !IsOfFetchSession(code),
		api == kmsg.Metadata && !isAny(code, kerr.RebootstrapRequired),
		(api == kmsg.ShareFetch || api == kmsg.ShareAcknowledge) && isOfSharePartition(code):
		return []int{1, 2}
	case api == kmsg.OffsetFetch && isAny(code, kerr.UnstableOffsetCommit,
		kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.TopicAuthorizationFailed):
		return []int{3, 2}
	}
	return []int{0, 1, 2, 3}
}

func isAny(code int16, errs ...*kerr.Error) bool {
	return slices.ContainsFunc(errs, func(e *kerr.Error) bool { return e.Code == code })
}

// IsOfFetchSession reports whether a code fails a whole Fetch, and not its partitions.
func IsOfFetchSession(code int16) bool {
	return code == kerr.FetchSessionIDNotFound.Code || code == kerr.InvalidFetchSessionEpoch.Code ||
		code == kerr.FetchSessionTopicIDError.Code
}

// Check rejects a code that no response of an API can carry.
func Check(api kmsg.Key, code int16) error {
	if api == kmsg.ApiVersions && code == kerr.UnsupportedVersion.Code {
		return fmt.Errorf("%s cannot be injected into ApiVersions: clients would negotiate with "+
			"an empty list of versions", kerr.UnsupportedVersion.Message)
	}
	req := Sample(api)
	req.SetVersion(req.MaxVersion())
	if New(req, code) == nil {
		return fmt.Errorf("no error can be injected into %s: its response has no error code for "+
			"the request or its elements", api.Name())
	}
	return nil
}

// Sample returns a request with one element in each array.
func Sample(api kmsg.Key) kmsg.Request {
	req := api.Request()
	fill(reflect.ValueOf(req).Elem())
	return req
}

func fill(v reflect.Value) {
	switch {
	case v.Kind() == reflect.Slice && v.CanSet():
		fill(appendElement(v))
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i))
		}
	}
}

func build(req kmsg.Request, code int16, depth int) kmsg.Response {
	resp := req.ResponseKind()
	resp.SetVersion(req.GetVersion())
	mirror(reflect.ValueOf(resp).Elem(), reflect.ValueOf(req).Elem(), code, depth)
	return resp
}

// Fields of kmsg's responses.
var (
	// identifying ones tell the client which part of its request an element is about.
	identifying = []string{
		"Topic", "TopicID", "Partition", "Group", "GroupID", "TransactionalID", "Key", "User",
		"ResourceType", "ResourceName", "Type", "Name",
	}
	// unknown ones are -1 next to an error.
	unknown = []string{
		"BaseOffset", "HighWatermark", "LowWatermark", "Offset", "EndOffset", "StartOffset",
		"ProducerID", "ProducerEpoch", "NodeID", "Port",
	}
	// requestNames are the request's names for a field, where they differ.
	requestNames = map[string][]string{
		"Topics": {"TopicNames"}, "Groups": {"GroupIDs"}, "Coordinators": {"CoordinatorKeys"},
		"TransactionStates": {"TransactionalIDs"}, "User": {"Name"},
		"Results": {"Creations", "Filters", "Deletions", "Upsertions"},
	}
)

// mirror makes out the response to in, which is a request or an element of one. It sets the code
// at the given depth below out.
func mirror(out, in reflect.Value, code int16, depth int) {
	for i := range out.NumField() {
		name, field := out.Type().Field(i).Name, out.Field(i)
		switch {
		case name == "ErrorCode" && depth == 0:
			field.SetInt(int64(code))
		case name == "RecordBatches", name == "Records":
			field.SetBytes([]byte{}) // some clients reject null
		case name == "Metadata" && field.Type() == reflect.TypeFor[*string]():
			field.Set(reflect.ValueOf(new(string))) // of an offset that OffsetFetch does not return
		case name == "CurrentLeader" && field.Kind() == reflect.Struct:
			field.FieldByName("LeaderID").SetInt(-1)
			field.FieldByName("LeaderEpoch").SetInt(-1)
		case name == "ProducerID" && depth > 0: // of a transaction marker
			identify(field, in, name)
		case slices.Contains(unknown, name):
			field.SetInt(-1)
		case slices.Contains(identifying, name):
			identify(field, in, name)
		case isStructs(field.Type()) && (depth > 0 || name == "Entity"):
			for _, from := range counterparts(in, name) {
				for j := range from.Len() {
					mirror(appendElement(field), from.Index(j), code, depth-1)
				}
			}
		}
	}
}

// identify copies a field from the request. An element that is a bare name or number is itself
// the value.
func identify(field, in reflect.Value, name string) {
	values := []reflect.Value{in}
	if in.Kind() == reflect.Struct {
		values = counterparts(in, name)
	}
	for _, v := range values {
		switch {
		case v.Type() == field.Type():
			field.Set(v)
		case reflect.PointerTo(v.Type()) == field.Type():
			field.Set(v.Addr())
		}
	}
}

func counterparts(in reflect.Value, name string) (found []reflect.Value) {
	if in.Kind() != reflect.Struct {
		return nil
	}
	for _, name := range append([]string{name}, requestNames[name]...) {
		if v := in.FieldByName(name); v.IsValid() {
			found = append(found, v)
		}
	}
	return found
}

func isStructs(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct
}

// appendElement appends an element with the protocol's defaults, and returns it.
func appendElement(slice reflect.Value) reflect.Value {
	slice.Set(reflect.Append(slice, reflect.Zero(slice.Type().Elem())))
	element := slice.Index(slice.Len() - 1)
	if e, ok := element.Addr().Interface().(interface{ Default() }); ok {
		e.Default()
	}
	return element
}
