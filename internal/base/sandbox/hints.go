//go:build !js || !webui

package sandbox

import "strings"

// hints explain the constructs of Python that Starlark lacks. A hint applies if the interpreter's
// message and the line of code have these parts.
var hints = []struct{ message, code, hint string }{
	{"got is,", "", "write == or != in place of `is`"},
	{"got for,", "", "write a comprehension in square brackets, as in min([x for x in xs])"},
	{"got import,", "", "a rule cannot import modules"},
	{"got from,", "", "a rule cannot import modules"},
	{"got indent,", "", "this line is indented more than the one before; are tabs and spaces mixed?"},
	{"got string literal,", `f"`, `there are no f-strings: write "%d" % x`},
	{"got string literal,", `f'`, `there are no f-strings: write "%d" % x`},
	{`keyword argument "default"`, "", "add the default to the list, or check that it is not empty"},
	{"no .sort ", "", "write xs = sorted(xs)"},
}

func pythonHint(message, code string) string {
	for _, h := range hints {
		if strings.Contains(message, h.message) && strings.Contains(code, h.code) {
			return "; " + h.hint
		}
	}
	return ""
}
