// Package flagtest checks that no flag of a command silently drops an earlier value.
package flagtest

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

// Program is a program under test. Each call ends with --help, so no command does its work.
type Program struct {
	Run     func(args []string, stdout, stderr io.Writer) int
	Samples []string // values, of which each flag must accept two
	Warns   []string // flags whose last value wins, with a warning
	Funcs   []string // Func flags that accumulate, which Check cannot see: they hide their value
}

// call is the result of a command line. terminal.Help gives it the parsed flags.
type call struct {
	io.Writer
	flags  *pflag.FlagSet
	code   int
	stderr strings.Builder
}

func (c *call) RecordFlags(f *pflag.FlagSet) { c.flags = f }

func (p Program) call(command []string, flags ...string) *call {
	c := &call{Writer: io.Discard}
	c.code = p.Run(slices.Concat(command, flags, []string{"--help"}), c, &c.stderr)
	return c
}

// Check repeats each flag of a command, whose usage errors have the exit code usageCode.
func (p Program) Check(t *testing.T, usageCode int, command ...string) {
	flags := p.call(command).flags
	if flags == nil {
		t.Fatalf("%v does not print its flags with terminal.Help", command)
	}
	flags.VisitAll(func(f *pflag.Flag) { p.checkFlag(t, usageCode, command, f.Name) })
}

func (p Program) checkFlag(t *testing.T, usageCode int, command []string, name string) {
	flag := "--" + name + "="
	valid := slices.DeleteFunc(slices.Clone(p.Samples), func(sample string) bool {
		return p.call(command, flag+sample).code != 0
	})
	if len(valid) < 2 {
		t.Fatalf("%v --%s accepts only %q: add a sample", command, name, valid)
	}
	a, b := valid[0], valid[1]
	if same := p.call(command, flag+a, flag+a); same.code != 0 || same.stderr.Len() > 0 {
		t.Errorf("%v %s twice: exit code %d: %s", command, flag+a, same.code, &same.stderr)
	}
	both := p.call(command, flag+a, flag+b)
	stderr := both.stderr.String()
	namesAll := strings.Contains(stderr, "--"+name) &&
		strings.Contains(stderr, `"`+a+`"`) && strings.Contains(stderr, `"`+b+`"`)
	valueOf := func(c *call) string { return c.flags.Lookup(name).Value.String() }
	var ok bool
	switch {
	case both.code != 0:
		ok = both.code == usageCode && namesAll && !slices.Contains(p.Warns, name)
	case stderr != "":
		ok = namesAll && slices.Contains(p.Warns, name)
	case valueOf(both) == "":
		ok = slices.Contains(p.Funcs, name)
	default:
		ok = valueOf(both) != valueOf(p.call(command, flag+a)) &&
			valueOf(both) != valueOf(p.call(command, flag+b))
	}
	if !ok {
		t.Errorf("%v %s %s: exit code %d, errors %q", command, flag+a, flag+b, both.code, stderr)
	}
}
