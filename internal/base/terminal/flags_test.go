package terminal

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestRepeatedFlags(t *testing.T) {
	for _, c := range []struct{ args, flag, want string }{
		{"--name a --name a", "name", "a"},
		{"--name a -n b", "name", `--name takes one value, but got "a" and "b"`},
		{"--name a --alias b", "name", `--alias takes one value, but got "a" and "b"`},
		{"--name= --name b", "name", `--name takes one value, but got "" and "b"`},
		{"--for 60s --for 1m", "for", "1m0s"},
		{"--func a --func b", "func", `--func takes one value, but got "a" and "b"`},
		{"--array a --array b", "array", "[a,b]"},
		{"--kinds a", "kinds", "a"},
		{"--kinds a,b --kinds c --kinds a,b", "kinds", "a,b,c"},
		{"--kinds= --kinds a --kinds=", "kinds", "a"},
		{"--port 0 --port 7", "port", `warning: --port takes one value: "7" replaces "0"` + "\n7"},
	} {
		var got strings.Builder
		f := pflag.NewFlagSet("", pflag.ContinueOnError)
		f.StringVar(f.StringP("name", "n", "", ""), "alias", "", "")
		f.Duration("for", 0, "")
		f.Func("func", "", func(string) error { return nil })
		f.StringArray("array", nil, "")
		f.String("kinds", "default", "")
		f.Int("port", 9092, "")
		JoinWithCommas(f, "kinds")
		AllowOverride(f, &got, "port")
		if err := ParseFlags(f, strings.Fields(c.args)); err != nil {
			fmt.Fprint(&got, err)
		} else {
			fmt.Fprint(&got, f.Lookup(c.flag).Value)
		}
		if got.String() != c.want {
			t.Errorf("%s: got %s, want %s", c.args, &got, c.want)
		}
	}
}
