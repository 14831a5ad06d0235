package terminal

import (
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// The annotations that say what a flag does with a second value.
const (
	accumulates = "accumulates"
	joins       = "joins"
	overrides   = "overrides"
)

// ParseFlags is f.Parse, except that no flag silently drops an earlier value. A list accumulates:
// that is a pflag.SliceValue, or a flag named to Accumulate or JoinWithCommas. Any other flag with
// two different values is an error, or a warning after AllowOverride.
func ParseFlags(f *pflag.FlagSet, args []string) error {
	given := map[any][]string{}
	return f.ParseAll(args, func(flag *pflag.Flag, value string) error {
		variable := variableOf(flag)
		earlier := given[variable]
		given[variable] = append(earlier, value)
		_, isSlice := flag.Value.(pflag.SliceValue)
		switch {
		case len(earlier) == 0 || isSlice || has(flag, accumulates):
			return f.Set(flag.Name, value)
		case !has(flag, joins):
			return setAgain(f, flag, earlier[len(earlier)-1], value)
		case slices.Contains(earlier, value):
			return nil
		}
		return f.Set(flag.Name, strings.Trim(flag.Value.String()+","+value, ","))
	})
}

// variableOf is equal for two flags that are names of one variable.
func variableOf(flag *pflag.Flag) any {
	if reflect.TypeOf(flag.Value).Kind() == reflect.Pointer {
		return flag.Value
	}
	return flag
}

// setAgain sets a flag that holds one value, and already has it.
func setAgain(f *pflag.FlagSet, flag *pflag.Flag, earlier, value string) error {
	before := flag.Value.String() // always empty for a Func flag
	if err := f.Set(flag.Name, value); err != nil {
		return err
	}
	switch {
	case value == earlier || before != "" && before == flag.Value.String(): // as 60s and 1m
		return nil
	case has(flag, overrides):
		fmt.Fprintf(f.Output(), "warning: --%s takes one value: %q replaces %q\n",
			flag.Name, value, earlier)
		return nil
	}
	return fmt.Errorf("--%s takes one value, but got %q and %q", flag.Name, earlier, value)
}

// Accumulate declares that the Set method of each named flag adds to a list.
func Accumulate(f *pflag.FlagSet, names ...string) { annotate(f, accumulates, names) }

// JoinWithCommas declares that each named flag is a string with a comma-separated list, so that
// "--kind a --kind b" means "--kind a,b".
func JoinWithCommas(f *pflag.FlagSet, names ...string) { annotate(f, joins, names) }

// AllowOverride lets the last value of each named flag win, with a warning on stderr. It is for
// flags that released clients or scripts pass together with the arguments of their users.
func AllowOverride(f *pflag.FlagSet, stderr io.Writer, names ...string) {
	f.SetOutput(stderr)
	annotate(f, overrides, names)
}

func annotate(f *pflag.FlagSet, annotation string, names []string) {
	for _, name := range names {
		if err := f.SetAnnotation(name, annotation, nil); err != nil {
			panic(err) // the flag is not defined
		}
	}
}

func has(flag *pflag.Flag, annotation string) bool {
	_, found := flag.Annotations[annotation]
	return found
}
