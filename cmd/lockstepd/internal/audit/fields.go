package audit

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// wholeRequest describes an API without a wording of its own by its fields. It adds an item for
// each kind of outcome that any element has.
func (d describer) wholeRequest() {
	codes, details := errorCodes(d.Response), fields(d.Request)
	what := words("")
	if len(details) == 0 {
		what = words("the cluster")
	}
	for _, kind := range []outcomeKind{done, unknown, failed} {
		ofKind := slices.DeleteFunc(slices.Clone(codes), func(code int16) bool {
			return outcomeOf(d.Change, code).kind != kind
		})
		if len(ofKind) == 0 {
			continue
		}
		it := item{outcome: outcomeOf(d.Change, ofKind[0]), what: what, details: details, isFlat: true}
		if len(ofKind) < len(codes) {
			it.what = words("%s of the %s elements of %s", len(ofKind), len(codes), what)
		}
		d.visit(it)
	}
}

// fields lists the names and numbers in a request. It omits bytes and values: they may be secret.
func fields(req kmsg.Request) (parts []phrase) {
	walk(reflect.ValueOf(req).Elem(), "", func(name string, v reflect.Value) {
		switch {
		case name == "Version" || name == "TimeoutMillis" || name == "Value":
		case v.Kind() == reflect.String:
			parts = append(parts, words("%s=%s", word(name), v.String()))
		case v.CanInt():
			parts = append(parts, words("%s=%s", word(name), v.Int()))
		}
	})
	return parts
}

// errorCodes returns those of the elements of a response. It returns the response's own code if
// that is an error, or if there are no elements.
func errorCodes(resp kmsg.Response) (codes []int16) {
	top := reflect.ValueOf(resp).Elem().FieldByName("ErrorCode")
	if top.IsValid() && top.Int() != 0 {
		return []int16{int16(top.Int())}
	}
	walk(reflect.ValueOf(resp).Elem(), "", func(name string, v reflect.Value) {
		if name == "ErrorCode" {
			codes = append(codes, int16(v.Int()))
		}
	})
	if top.IsValid() && len(codes) > 1 {
		at := slices.Index(codes, 0)
		codes = slices.Delete(codes, at, at+1)
	}
	return codes
}

// walk visits the scalar values of a message, with the names of their fields.
func walk(v reflect.Value, name string, visit func(name string, v reflect.Value)) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() {
				walk(v.Field(i), f.Name, visit)
			}
		}
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			walk(v.Index(i), name, visit)
		}
	case reflect.Pointer:
		walk(v.Elem(), name, visit)
	default:
		visit(name, v)
	}
}
