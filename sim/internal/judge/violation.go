package judge

import (
	"fmt"

	"github.com/lockstep/lockstep/scheduler"
)

// Violation is a broken promise.
type Violation struct {
	Promise string `json:"promise"`         // "P1"
	Checker string `json:"checker"`         // "I1": the checker that noticed
	Title   string `json:"title,omitempty"` // of a built-in checker: its invariant in words
	// Anomaly is Jepsen's name for a violation of H1, such as "lost-write". It may be empty.
	Anomaly    string            `json:"anomaly,omitempty"`
	Text       string            `json:"text"`                 // "P1 broken: ", and what happened
	Seq        uint64            `json:"seq"`                  // the event at which it was noticed
	T          scheduler.Instant `json:"t"`                    // ns
	FirstCause string            `json:"firstCause,omitempty"` // empty if it is the event itself
	// Waiver is the name of the waiver that would have applied, if the run were not strict about it.
	Waiver string `json:"waiver,omitempty"`
	Harm   string `json:"harm,omitempty"` // what a fault has done, if that is the waiver's reason
}

// Error is the verdict's sentence.
func (v *Violation) Error() string {
	text := v.Text
	if v.FirstCause != "" {
		text += "; first cause: " + v.FirstCause
	}
	if v.Waiver != "" {
		text += "; without strict, the waiver " + v.Waiver + " would have applied"
	}
	return text
}

// Violations collects what a ledger delivers, for a caller that takes it later.
type Violations []Violation

// Add appends a violation.
func (all *Violations) Add(v Violation) { *all = append(*all, v) }

// Take returns the violations and forgets them.
func (all *Violations) Take() (found []Violation) {
	found, *all = *all, nil
	return found
}

// TakeFirst returns the oldest violation and forgets it. It returns nil if there is none.
func (all *Violations) TakeFirst() *Violation {
	if len(*all) == 0 {
		return nil
	}
	v := (*all)[0]
	*all = (*all)[1:]
	return &v
}

// Seconds formats an instant for people, to the millisecond.
func Seconds(t scheduler.Instant) string {
	ms := int64(t) / 1e6
	return fmt.Sprintf("%d.%03d s", ms/1000, ms%1000)
}
