package api_test

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// array is one array field of an API's request, in the newest version that has it.
type array struct {
	api       wire.API
	version   int16
	path      []string // field names from the request to the array
	hasArrays bool     // its elements have arrays themselves
}

func (a array) String() string { return fmt.Sprintf("v%d %s", a.version, a.name()) }

func (a array) name() string { return strings.Join(a.path, ".") }

// filling is how the elements of the array under test are chosen.
type filling string

const (
	distinct          filling = "distinct"
	repeated          filling = "repeated"
	repeatedWithNulls filling = "repeated with null arrays" // which often means "all"
)

// arraysOf finds the arrays of an API. A version has an array if its length shows in the encoding.
func arraysOf(api wire.API) (all []array) {
	for _, path := range arrayPaths(reflect.TypeOf(kmsg.RequestForKey(api.Key))) {
		for version := api.Max; version >= api.Min; version-- {
			a := array{api: api, version: version, path: path}
			one, _ := a.zeros(1)
			if two, v := a.zeros(2); !bytes.Equal(one.AppendTo(nil), two.AppendTo(nil)) {
				a.hasArrays = len(arrayPaths(v.Type())) > 0
				all = append(all, a)
				break
			}
		}
	}
	return all
}

func isArray(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() != reflect.Uint8
}

func arrayPaths(t reflect.Type) (paths [][]string) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	for field := range t.Fields() {
		if isArray(field.Type) {
			paths = append(paths, []string{field.Name})
		}
		for _, rest := range arrayPaths(field.Type) {
			paths = append(paths, append([]string{field.Name}, rest...))
		}
	}
	return paths
}

// zeros returns a request with n zero elements in the array, and that array.
func (a array) zeros(n int) (kmsg.Request, reflect.Value) {
	req := kmsg.RequestForKey(a.api.Key)
	req.SetVersion(a.version)
	v := reflect.ValueOf(req).Elem()
	for _, name := range a.path {
		switch v.Kind() {
		case reflect.Slice:
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			v = v.Index(0)
		case reflect.Pointer:
			v.Set(reflect.New(v.Type().Elem()))
			v = v.Elem()
		}
		v = v.FieldByName(name)
	}
	v.Set(reflect.MakeSlice(v.Type(), n, n))
	return req, v
}

// tooLargeRequest returns a request just past a limit, and that limit.
func tooLargeRequest(api wire.API, arrays []array) (kmsg.Request, int) {
	limits := wire.LimitsOf(api.Key)
	for _, a := range arrays {
		if _, v := a.zeros(0); v.Type().Elem().Size() > 1 {
			req, _ := a.zeros(limits.Elements + 1)
			return req, limits.Elements
		}
	}
	req := kmsg.RequestForKey(api.Key)
	if req.SetVersion(api.Max); !req.IsFlexible() {
		return nil, 0
	}
	tags := reflect.ValueOf(req).Elem().FieldByName("UnknownTags").Addr().Interface().(*kmsg.Tags)
	for i := range limits.Tags + 1 {
		tags.Set(uint32(100+i), nil)
	}
	return req, limits.Tags
}

// hasErrorFields reports whether the response to req can carry a top-level error code and message.
func hasErrorFields(req kmsg.Request) (code, message bool) {
	shows := func(name string, value any) bool {
		resp := req.ResponseKind()
		before := resp.AppendTo(nil)
		if field := reflect.ValueOf(resp).Elem().FieldByName(name); field.IsValid() {
			field.Set(reflect.ValueOf(value))
		}
		return !bytes.Equal(before, resp.AppendTo(nil))
	}
	return shows("ErrorCode", int16(1)), shows("ErrorMessage", kmsg.StringPtr("text"))
}

func topLevelError(resp kmsg.Response) (code int16, message string) {
	v := reflect.ValueOf(resp).Elem()
	if field := v.FieldByName("ErrorCode"); field.IsValid() {
		code = int16(field.Int())
	}
	if field := v.FieldByName("ErrorMessage"); field.IsValid() && !field.IsNil() {
		message = field.Elem().String()
	}
	return code, message
}

// firstErrorCode returns the first error code at any depth of a response, or 0.
func firstErrorCode(v reflect.Value) (code int16) {
	switch v = reflect.Indirect(v); {
	case v.Kind() == reflect.Struct:
		for i := 0; i < v.NumField() && code == 0; i++ {
			if strings.HasSuffix(v.Type().Field(i).Name, "ErrorCode") {
				code = int16(v.Field(i).Int())
			} else {
				code = firstErrorCode(v.Field(i))
			}
		}
	case v.IsValid() && isArray(v.Type()):
		for i := 0; i < v.Len() && code == 0; i++ {
			code = firstErrorCode(v.Index(i))
		}
	}
	return code
}

// builder fills a request by the names of its fields. The array under test gets n elements, and every
// other array gets one.
type builder struct {
	*fixture
	array
	fill filling
	n    int
}

func (f *fixture) request(a array, fill filling, n int) kmsg.Request {
	req := kmsg.RequestForKey(a.api.Key)
	b := builder{f, a, fill, n}
	b.value(reflect.ValueOf(req).Elem(), nil, -1)
	req.SetVersion(a.version)
	f.refine(req, a)
	return req
}

// value fills the field at path. index is the number of a distinct element that the field belongs
// to, or -1.
func (b *builder) value(v reflect.Value, path []string, index int) {
	switch {
	case v.Kind() == reflect.Struct:
		if d, ok := v.Addr().Interface().(interface{ Default() }); ok {
			d.Default()
		}
		for i := range v.NumField() {
			if name := v.Type().Field(i).Name; name != "UnknownTags" {
				b.value(v.Field(i), append(path[:len(path):len(path)], name), index)
			}
		}
	case isArray(v.Type()):
		b.elements(v, path)
	case v.Kind() == reflect.Pointer && v.Type().Elem().Kind() == reflect.Struct:
		v.Set(reflect.New(v.Type().Elem()))
		b.value(v.Elem(), path, index)
	default:
		b.leaf(v, b.valueOf(b.api.Key, path[len(path)-1], index))
	}
}

func (b *builder) elements(v reflect.Value, path []string) {
	n, isTested := 1, slices.Equal(path, b.path)
	isInside := len(path) > len(b.path) && slices.Equal(path[:len(b.path)], b.path)
	if isInside && b.fill == repeatedWithNulls {
		return
	}
	if isTested {
		n = b.n
	}
	v.Set(reflect.MakeSlice(v.Type(), n, n))
	for i := range n {
		switch {
		case isTested && b.fill == distinct:
			b.value(v.Index(i), path, i)
		case i > 0:
			v.Index(i).Set(v.Index(0))
		default:
			b.value(v.Index(i), path, -1)
		}
	}
}

// leaf sets v to value if that is of its kind. Otherwise v keeps its default.
func (b *builder) leaf(v reflect.Value, value any) {
	switch x := value.(type) {
	case nil:
	case int:
		if v.CanInt() {
			v.SetInt(int64(x))
		}
	case string:
		if v.Kind() == reflect.String {
			v.SetString(x)
		} else if v.Kind() == reflect.Pointer {
			v.Set(reflect.ValueOf(&x))
		}
	default:
		if v.Type() == reflect.TypeOf(x) {
			v.Set(reflect.ValueOf(x))
		}
	}
}
