package api

import (
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/wire"
)

// A broker that forwards a request must see that the controller it asked has been deposed, and a client must be told of
// a request that failed: both look where the answer has its error codes.
func TestEveryControllerAPITellsOfItsFailures(t *testing.T) {
	count := 0
	for key, d := range apiTable() {
		a := d.controller
		if a == nil {
			continue
		}
		count++
		name := kmsg.NameForKey(int16(key))
		served, known := wire.Lookup(int16(key))
		if !known || !served.Controller || served.Broker != a.isForwarded() {
			t.Errorf("%s: the controller serves it: %v, brokers do: %v, and forward it: %v", name, served.Controller, served.Broker, a.isForwarded())
		}
		for version := served.Min; version <= served.Max; version++ {
			req := kmsg.RequestForKey(int16(key))
			req.SetVersion(version)
			fill(reflect.ValueOf(req).Elem())
			if !hasCode(reflect.ValueOf(a.refusal(req, kerr.NotController)), kerr.NotController.Code) {
				t.Errorf("%s version %d: the answer to a request that failed does not say so", name, version)
			}
			if a.isForwarded() && !a.isDeposed(a.refusal(req, kerr.NotController)) {
				t.Errorf("%s version %d: a broker takes a deposed controller's answer for the active one's", name, version)
			}
			if a.isForwarded() && a.isDeposed(a.refusal(req, kerr.InvalidRequest)) {
				t.Errorf("%s version %d: any error is taken for a deposed controller's", name, version)
			}
		}
	}
	if count == 0 {
		t.Error("there is no such API")
	}
}

// fill puts one item into each list of a message.
func fill(v reflect.Value) {
	for i := range v.NumField() {
		f := v.Field(i)
		switch {
		case !f.CanSet():
		case f.Kind() == reflect.Slice:
			f.Set(reflect.MakeSlice(f.Type(), 1, 1))
			if f.Index(0).Kind() == reflect.Struct {
				fill(f.Index(0))
			}
		}
	}
}

// hasCode looks for an error code anywhere in an answer.
func hasCode(v reflect.Value, code int16) bool {
	switch v.Kind() {
	case reflect.Pointer:
		return !v.IsNil() && hasCode(v.Elem(), code)
	case reflect.Slice:
		for i := range v.Len() {
			if hasCode(v.Index(i), code) {
				return true
			}
		}
	case reflect.Struct:
		if f := v.FieldByName("ErrorCode"); f.IsValid() && f.Int() == int64(code) {
			return true
		}
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() && hasCode(v.Field(i), code) {
				return true
			}
		}
	}
	return false
}
