package terminal

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestHelpListsASwitchWithoutValues(t *testing.T) {
	flags := pflag.NewFlagSet("x", pflag.ContinueOnError)
	*flags.Bool("json", false, "print JSON") = true
	var help strings.Builder
	if Help(&help, "Text.", flags); !strings.HasSuffix(help.String(), "--json   print JSON\n") {
		t.Errorf("the help is %q", help.String())
	}
}
