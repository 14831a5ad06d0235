//go:build !js || !webui

package sandbox

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"

	"go.starlark.net/starlark"
	"go.starlark.net/starlarkstruct"
)

// decodeArgs turns a JSON array into arguments. An object becomes a struct, with its keys as fields.
func decodeArgs(text []byte) (starlark.Tuple, error) {
	var args []any
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&args); err != nil {
		return nil, fmt.Errorf("the arguments: %w", err)
	}
	return valuesOf(args), nil
}

func valuesOf(all []any) []starlark.Value {
	values := make([]starlark.Value, len(all))
	for i, v := range all {
		values[i] = valueOf(v)
	}
	return values
}

func valueOf(v any) starlark.Value {
	switch v := v.(type) {
	case bool:
		return starlark.Bool(v)
	case json.Number:
		n, _ := v.Int64() // callers pass only integers
		return starlark.MakeInt64(n)
	case []any:
		return starlark.NewList(valuesOf(v))
	case map[string]any:
		fields := starlark.StringDict{}
		for name, field := range v { // order: a struct sorts its fields
			fields[name] = valueOf(field)
		}
		s := starlarkstruct.FromStringDict(starlarkstruct.Default, fields)
		s.Freeze() // the guards do not look into a struct
		return s
	}
	return starlark.None
}

// scalarJSON is Outcome.Value.
func scalarJSON(v starlark.Value) json.RawMessage {
	switch v := v.(type) {
	case starlark.NoneType:
		return []byte("null")
	case starlark.Bool:
		return strconv.AppendBool(nil, bool(v))
	case starlark.Int:
		if n, ok := v.Int64(); ok {
			return strconv.AppendInt(nil, n, 10)
		}
	}
	return nil
}
