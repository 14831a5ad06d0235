package terminal

import (
	"cmp"
	"io"
	"strings"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/spf13/pflag"
)

// helpColumns is the width of help that does not go to a terminal.
const helpColumns = 100

// Introduction is how a command's help begins: a sentence, and an example on each line.
func Introduction(sentence, examples string) string {
	return sentence + "\n\n  " + strings.ReplaceAll(examples, "\n", "\n  ") + "\n\n"
}

// flagRecorder is a test's writer that gets the flags of a command together with its help.
type flagRecorder interface{ RecordFlags(*pflag.FlagSet) }

// Help prints a command's help text and then its flags, if it has any, wrapped to the width of w.
// It refills paragraphs that are not indented.
func Help(w io.Writer, text string, flags *pflag.FlagSet) {
	if recorder, ok := safetext.Innermost(w).(flagRecorder); ok {
		recorder.RecordFlags(flags)
	}
	columns := cmp.Or(Columns(w), helpColumns)
	paragraphs := strings.Split(strings.TrimRight(text, "\n"), "\n\n")
	for i, p := range paragraphs {
		if !strings.HasPrefix(p, " ") && !strings.Contains(p, "\n ") {
			paragraphs[i] = strings.ReplaceAll(p, "\n", " ")
		}
	}
	text = strings.Join(paragraphs, "\n\n") + "\n"
	if flags != nil {
		text += "\n" + withPlainSwitches(flags).FlagUsagesWrapped(columns)
	}
	_, _ = io.WriteString(w, Fit(text, columns))
}

// plainSwitch is a boolean flag that pflag lists without "[=true|false]".
type plainSwitch struct{ pflag.Value }

// withPlainSwitches returns a copy of the flags for the help.
func withPlainSwitches(flags *pflag.FlagSet) *pflag.FlagSet {
	plain := pflag.NewFlagSet(flags.Name(), pflag.ContinueOnError)
	plain.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		listed := *f
		if f.Value.Type() == "bool" {
			listed.Value = plainSwitch{f.Value}
		}
		plain.AddFlag(&listed)
	})
	return plain
}
