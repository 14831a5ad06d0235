package sweep

import (
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// draw is one request while it is filled.
type draw struct {
	*Sweep
	view *View
	api  *api

	spoils bool // the request gets invalid parts and extreme values
	bad    bool // the current list element is to be invalid

	forQuorum bool // the request goes to a controller

	group, transaction string              // the first ones that the request names
	topic              *metadata.Topic     // of the current element; it may not exist
	partition          *metadata.Partition // of the current element; nil if there is none
	first              *metadata.Partition // the request's first valid partition
	named              map[string]bool     // topics and partitions so far
	exhausted          bool                // the current element found nothing new to name

	node    *Node // the destination, once it is chosen
	invalid []any // the request, or pointers to parts, that are invalid apart from their names
	changes []change
}

func (s *Sweep) newDraw(v *View) *draw {
	return &draw{Sweep: s, view: v, named: map[string]bool{}}
}

func (d *draw) oneIn(n int) bool { return d.rand.IntN(n) == 0 }

// spoil reports whether to make something invalid, which a spoiled request does once in n times.
func (d *draw) spoil(n int) bool { return d.spoils && d.oneIn(n) }

func pick[T any](d *draw, values ...T) T { return values[d.rand.IntN(len(values))] }

func (d *draw) unique() int64 {
	d.serial++
	return d.serial
}

// request draws a request of one API and version.
func (d *draw) request(c card, spoils bool) *Request {
	body := kmsg.RequestForKey(c.key)
	d.api, d.spoils = apiOf(c.key), spoils
	if isPlain := d.OnlyReads && d.api.filters && !spoils; !isPlain {
		d.fill(reflect.ValueOf(body).Elem())
	}
	body.SetVersion(c.version)
	if d.api.refine != nil {
		d.bad = false
		d.api.refine(d, body)
	}
	return d.finish(body)
}

// finish chooses the destination and finds the request's parts.
func (d *draw) finish(body kmsg.Request) *Request {
	r := &Request{Body: body, api: d.api, sent: d.view, group: d.group}
	r.isWrong = slices.Contains(d.invalid, any(body))
	r.isValid = !d.spoils && !r.isWrong
	n, toController := d.destination(body.Key())
	if n == nil {
		return nil
	}
	r.Node, r.ToController, r.Denied = n.ID, toController, d.HasAuthorizer && d.oneIn(3) &&
		len(d.plan) == 0
	r.Prepares = len(d.plan) > 0 || body.Key() == kmsg.JoinGroup.Int16()
	r.parts, r.changes = partsOf(body), d.changes
	for i := range r.parts {
		p := &r.parts[i]
		p.at = follow(reflect.ValueOf(body).Elem(), p.path).Addr().Interface()
		p.invalid = p.invalid || slices.Contains(d.invalid, p.at)
	}
	return r
}

// destination is mostly the node that can serve the request, and sometimes any other.
func (d *draw) destination(key int16) (n *Node, toController bool) {
	a, _ := wire.Lookup(key)
	if n = d.node; n != nil {
		return n, !n.Broker || a.Controller && n.Controller && d.oneIn(4)
	}
	toController = !a.Broker || a.Controller && (d.forQuorum || d.oneIn(3))
	serving := d.serving()
	var all []*Node // those that cannot serve it
	var right *Node
	for i := range d.view.Nodes {
		n := &d.view.Nodes[i]
		if toController && !n.Controller || !toController && !n.Broker {
			continue
		}
		isRight := toController && n.Active || !toController && serving != nil && serving.Leader == n.ID
		switch {
		case !isRight:
			all = append(all, n)
		case toController && !d.spoil(2), !toController && !d.spoil(4):
			return n, toController
		default:
			right = n
		}
	}
	if len(all) == 0 {
		return right, toController && right != nil
	}
	return pick(d, all...), toController
}

// serving returns the partition whose leader serves the request; nil if any broker does.
func (d *draw) serving() *metadata.Partition {
	img := d.view.Newest
	switch to := d.api.to; {
	case to == shareCoordinator:
		return coordinatorIn(img, config.ShareGroupState, d.stateKey())
	case to == partitionLeader:
	case d.transaction != "" && to != groupCoordinator:
		return coordinatorIn(img, config.TransactionState, d.transaction)
	case d.group != "":
		return coordinatorIn(img, config.ConsumerOffsets, d.group)
	}
	return d.first
}

// fill sets the fields of a struct. A field whose name has no value keeps its default.
func (d *draw) fill(v reflect.Value) {
	if x, ok := v.Addr().Interface().(interface{ Default() }); ok {
		x.Default()
	}
	fields := fieldsOf(v.Type())
	if slices.ContainsFunc(fields, func(f string) bool { return f == "Topic" || f == "TopicID" }) {
		d.chooseTopic()
	}
	for i, name := range fields {
		if name != "Version" && name != "UnknownTags" {
			d.field(name, v.Field(i))
		}
	}
}

func (d *draw) field(name string, f reflect.Value) {
	switch t := f.Type(); {
	case t.Kind() == reflect.Struct:
		d.fill(f)
	case t.Kind() == reflect.Slice && t.Elem().Kind() != reflect.Uint8:
		d.list(name, f)
	case t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Struct:
		if d.oneIn(3) {
			f.Set(reflect.New(t.Elem()))
			d.fill(f.Elem())
		}
	case t.Kind() == reflect.Bool:
		f.SetBool(d.oneIn(3))
	default:
		set(f, d.value(name))
		if d.spoil(16) && !slices.Contains(partNames, name) {
			d.setExtreme(name, f)
		}
	}
}

// list fills a list with up to three elements. Null often means "all", so only reads get it.
func (d *draw) list(name string, f reflect.Value) {
	if d.api.reads && d.oneIn(6) {
		return
	}
	count, outer, exhausted := 1+d.rand.IntN(3), d.bad, d.exhausted
	if d.spoil(12) {
		count = 0
	}
	list := reflect.MakeSlice(f.Type(), 0, count+1)
	// An error is most likely to spread from an invalid partition to the one after it.
	beginsInvalid := name == "Partitions" && count > 1 && d.spoil(2)
	for i := range count {
		d.bad, d.exhausted = d.spoil(3), false
		if beginsInvalid && i < 2 {
			d.bad = i == 0
		}
		if list = list.Slice(0, list.Len()+1); list.Type().Elem().Kind() == reflect.Struct {
			d.fill(list.Index(list.Len() - 1))
		} else {
			set(list.Index(list.Len()-1), d.element(name))
		}
		if d.exhausted {
			list.Index(list.Len() - 1).SetZero()
			list = list.Slice(0, list.Len()-1)
		}
	}
	if list.Len() > 0 && d.spoil(8) {
		list = reflect.Append(list, list.Index(0))
	}
	f.Set(list)
	d.bad, d.exhausted = outer, exhausted
}

// set assigns a value to a field of a fitting type, and leaves any other field alone.
func set(f reflect.Value, value any) {
	switch v := reflect.ValueOf(value); {
	case !v.IsValid() || !f.IsValid():
	case v.Type() == f.Type():
		f.Set(v)
	case v.CanInt() && f.CanInt():
		f.SetInt(v.Int())
	case v.CanInt() && f.CanUint():
		f.SetUint(uint64(v.Int()))
	case f.Kind() == reflect.Pointer && f.Type().Elem() == v.Type():
		f.Set(reflect.New(v.Type()))
		f.Elem().Set(v)
	}
}

// setExtreme makes a number negative, zero or huge, and a string empty. It makes no wait longer,
// and stores no offset beyond a log's end, which would look like a bug of a backup.
func (d *draw) setExtreme(name string, f reflect.Value) {
	isProgress := name == "Offset" || name == "StartOffset"
	switch {
	case f.CanInt() && (strings.HasSuffix(name, "Millis") || isProgress && !d.api.reads):
		f.SetInt(pick[int64](d, -1, 0))
	case f.CanInt():
		huge := int64(math.MaxInt64 >> (64 - f.Type().Bits()))
		f.SetInt(pick(d, -1, -2, 0, huge, -huge-1))
	case f.Kind() == reflect.Pointer && !d.api.reads:
		set(f, "")
	default:
		f.SetZero()
	}
}
