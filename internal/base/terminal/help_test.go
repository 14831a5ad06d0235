package terminal

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestHelpListsASwitchWithoutValues(t *testing.T) {
	flags := pflag.NewFlagSet("x", pflag.ContinueOnError)
	*flags.Bool("json", false, "print JSON") = true
	flags.Bool("wrap", true, "wrap lines")
	const want = "--json   print JSON\n      --wrap   wrap lines (default true)\n"
	var help strings.Builder
	if Help(&help, "Text.", flags); !strings.HasSuffix(help.String(), want) {
		t.Errorf("the help is %q", help.String())
	}
}
