//go:build !js || !webui

package sandbox

import (
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

// sum adds numbers, and counts True as 1 as Python does.
func sum(_ *starlark.Thread, a arguments) (total starlark.Value, err error) {
	var all starlark.Iterable
	if err := starlark.UnpackPositionalArgs("sum", a.list, a.keywords, 1, &all); err != nil {
		return nil, err
	}
	total = starlark.MakeInt(0)
	for v := range starlark.Elements(all) {
		switch v {
		case starlark.False:
			continue
		case starlark.True:
			v = starlark.MakeInt(1)
		}
		if total, err = starlark.Binary(syntax.PLUS, total, v); err != nil {
			return nil, err
		}
	}
	return total, nil
}
