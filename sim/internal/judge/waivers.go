package judge

import (
	"fmt"
	"slices"
	"strings"
)

// Waiver is a reason for which a checker accepts a difference (an excuse) or skips a comparison
// (an exemption). A waiver may hide a bug, so the ledger records each use.
type Waiver uint8

// WaiverRow describes a waiver.
type WaiverRow struct {
	Name     string
	Promise  string // that a run breaks without the waiver
	Checkers []ID   // that may use it
	Text     string // the condition, and what is not checked
	// Scope says where the waiver ends: at which offsets, with which partition, or after what time.
	Scope string
}

// retired are the names of waivers that no checker uses any more. Schedules and scripts may still
// be strict about them.
var retired = []string{
	"eligible-crashed", "late-transaction", "offset-unknown", "volume-swapped",
	"batch-retried", "producer-compacted", "letters-lost",
	"bounds-unknown", "member-searching", "other-writes",
}

// Row returns the waiver's row of the table.
func (w Waiver) Row() *WaiverRow {
	if w.IsExcuse() {
		return &excuses[w]
	}
	return &exemptions[w]
}

// IsExcuse reports whether a checker uses the waiver only after it has found a difference.
func (w Waiver) IsExcuse() bool { return w < NumExcuses }

func (w Waiver) String() string { return w.Row().Name }

// Waivers returns all waivers in use, the excuses first.
func Waivers() (all []Waiver) {
	for w := NoWaiver + 1; w < numWaivers; w++ {
		if !slices.Contains(retired, w.String()) {
			all = append(all, w)
		}
	}
	return all
}

// ParseWaivers reads names that are separated by commas. It ignores the retired ones.
func ParseWaivers(names string) (found []Waiver, err error) {
	if names == "" {
		return nil, nil
	}
	all := Waivers()
	for name := range strings.SplitSeq(names, ",") {
		at := slices.IndexFunc(all, func(w Waiver) bool { return w.String() == name })
		if at >= 0 {
			found = append(found, all[at])
		} else if name == UnsafeWaivers {
			found = append(found, unsafeWaivers()...)
		} else if !slices.Contains(retired, name) {
			return nil, unknownWaiver(name)
		}
	}
	return found, nil
}

// unknownWaiver suggests the waivers whose names share a word with name, if they are few.
func unknownWaiver(name string) error {
	const most = 3
	words := strings.FieldsFunc(name, func(r rune) bool { return r == '-' || r == ' ' })
	similar := slices.DeleteFunc(namesOf(Waivers()), func(known string) bool {
		return !slices.ContainsFunc(words, func(w string) bool { return strings.Contains(known, w) })
	})
	hint := ""
	if len(similar) > 0 && len(similar) <= most {
		hint = " (similar: " + strings.Join(similar, ", ") + ")"
	}
	return fmt.Errorf("no excuse or exemption %q%s; see lockstep promises --excuses", name, hint)
}

func namesOf[T fmt.Stringer](all []T) (names []string) {
	for _, x := range all {
		names = append(names, x.String())
	}
	return names
}
