//go:build memory && linux

package flood

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"reflect"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// variant says which fields of a request get a new value in each step, and of how many bytes.
type variant map[string]int

const (
	clientID = "ClientID"    // a field of the header
	padding  = "UnknownTags" // shows state that keeps its whole request alive

	maxSteps = 10_000_000 // of the whole test

	short = 10
	long  = 32_000
)

// lengths are just below the limits of strings, of an offset's metadata and of topic names.
var lengths = []int{long, 4000, 240, short}

// newName has no digits, because a node takes client ids that differ only in them for one client.
func newName(serial int64, length int) string {
	toLetter := func(digit rune) rune { return digit - '0' + 'a' }
	return strings.Map(toLetter, fmt.Sprintf("%010d", serial)) + strings.Repeat("x", length-short)
}

// apply gives new values to the variant's fields. All requests of a step get the same values.
// Only the first elements of an array change, which bounds the size of the request.
func (v variant) apply(req kmsg.Request, serial int64) {
	if len(v) == 0 {
		return
	}
	seen := map[string]int64{}
	eachField(reflect.ValueOf(req), "", func(name string, field reflect.Value) {
		if length, varies := v[name]; varies && seen[name] < batchSize {
			renew(name, field, serial+seen[name]*maxSteps, length)
			seen[name]++
		}
	})
}

// renew sets a field if it is a name, an id or opaque bytes.
func renew(name string, field reflect.Value, serial int64, length int) {
	switch p := field.Addr().Interface().(type) {
	case *string:
		*p = newName(serial, length)
	case **string:
		*p = new(newName(serial, length))
	case *[]byte:
		*p = []byte(newName(serial, length))
	case *[16]byte:
		binary.BigEndian.PutUint64(p[:], uint64(serial))
	case *kmsg.Tags:
		p.Set(100, make([]byte, length))
	case *int32, *int64:
		if strings.HasSuffix(name, "ID") {
			field.SetInt(serial)
		}
	}
}

// eachField visits the leaves of a message. The elements of an array have the array's name.
func eachField(v reflect.Value, name string, visit func(string, reflect.Value)) {
	switch t := v.Type(); {
	case t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Struct:
		if !v.IsNil() {
			eachField(v.Elem(), name, visit)
		}
	case t.Kind() == reflect.Struct && name != padding:
		for i, name := range fieldNames(t) {
			eachField(v.Field(i), name, visit)
		}
	case isArray(t):
		for i := range v.Len() {
			eachField(v.Index(i), name, visit)
		}
	default:
		visit(name, v)
	}
}

var knownFieldNames sync.Map // reflect.Type.Field would take most of the test's CPU time

func fieldNames(t reflect.Type) []string {
	names, isKnown := knownFieldNames.Load(t)
	if !isKnown {
		names = elements(t.NumField(), func(i int32) string { return t.Field(int(i)).Name })
		knownFieldNames.Store(t, names)
	}
	return names.([]string)
}

func isArray(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() != reflect.Uint8
}

// namesOf returns the fields that a variant can renew in this version of a request.
func namesOf(req kmsg.Request) (names []string) {
	req = clone(req)
	before := req.AppendTo(nil)
	eachField(reflect.ValueOf(req), "", func(name string, field reflect.Value) {
		renew(name, field, 1<<30, short)
		if after := req.AppendTo(nil); !bytes.Equal(before, after) {
			names, before = append(names, name), after
		}
	})
	return names
}

func clone(req kmsg.Request) kmsg.Request {
	other := kmsg.RequestForKey(req.Key())
	other.SetVersion(req.GetVersion())
	if err := other.ReadFrom(req.AppendTo(nil)); err != nil {
		panic(err)
	}
	return other
}

// populate gives each array in v one element.
func populate(v reflect.Value) {
	switch t := v.Type(); {
	case t.Kind() == reflect.Struct && t != reflect.TypeFor[kmsg.Tags]():
		for i := range t.NumField() {
			populate(v.Field(i))
		}
	case isArray(t):
		v.Set(reflect.MakeSlice(t, 1, 1))
		populate(v.Index(0))
	}
}

// firstError returns the first error code in a response, or 0.
func firstError(resp kmsg.Response) (code int16) {
	eachField(reflect.ValueOf(resp), "", func(name string, field reflect.Value) {
		if code == 0 && name == "ErrorCode" {
			code = int16(field.Int())
		}
	})
	return code
}
