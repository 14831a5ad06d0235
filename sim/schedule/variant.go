package schedule

import (
	"encoding/json"
	"time"

	"github.com/lockstep/lockstep/core/invariant"
)

// Variant is what a campaign wants of every schedule that it draws. The zero value takes them as they come.
type Variant struct {
	Length    time.Duration `json:"length,omitempty"`       // of the main phase, simulated, in ns; 0: as drawn
	Unbounded bool          `json:"unbounded,omitempty"`    // losses of power and disks beyond what the promises survive
	Voters    bool          `json:"voters,omitempty"`       // voters come and go in all, not only in some
	LogDirs   bool          `json:"logDirs,omitempty"`      // every node has two log directories, likewise
	Logins    bool          `json:"logins,omitempty"`       // nodes log in to each other, likewise
	Guests    bool          `json:"guests,omitempty"`       // access is controlled in all, likewise
	Tokens    bool          `json:"tokens,omitempty"`       // clients log in by delegation tokens in all, and access is controlled
	Groups    bool          `json:"groups,omitempty"`       // consumer groups in all, likewise
	Shares    bool          `json:"shares,omitempty"`       // a share group in all, likewise
	Streams   bool          `json:"streams,omitempty"`      // a streams group in all, and consumer groups
	Tiered    bool          `json:"tiered,omitempty"`       // tiered storage in all, likewise
	With      string        `json:"with,omitempty"`         // kinds of fault that all have, not only some: "missing-volume,…"
	Strict    string        `json:"strict,omitempty"`       // the excuse that does not count
	Rule      string        `json:"electionRule,omitempty"` // unclean.recovery.rule of all; empty: as drawn
	Model     string        `json:"model,omitempty"`        // kafka or lockstepd; empty: as drawn
	Safe      bool          `json:"safe,omitempty"`         // all have lockstepd's defaults
	Checkers  string        `json:"checkers,omitempty"`     // names of custom checkers, with commas between them

	// Availability makes every seed an availability seed: light load, and long or permanent faults.
	// Of the other fields only Length, Tiered, Strict, Rule, Model, Safe and Checkers apply then.
	Availability bool `json:"availability,omitempty"`
	Ordinary     bool `json:"ordinary,omitempty"` // no seed is an availability seed

	// Kind limits the seeds to some kinds, with commas between their names; see SeedKinds and Check.
	Kind string `json:"kind,omitempty"`
}

// Flags are the variant as flags of lockstep, each after a blank.
func (v Variant) Flags() (flags string) {
	if v.Kind != "" {
		flags += " --kind " + v.Kind
	}
	if v.Length > 0 {
		flags += " --length " + v.Length.String()
	}
	if v.Unbounded {
		flags += " --unbounded"
	}
	if v.Voters {
		flags += " --voters"
	}
	if v.LogDirs {
		flags += " --log-dirs"
	}
	if v.Logins {
		flags += " --logins"
	}
	if v.Guests {
		flags += " --guests"
	}
	if v.Tokens {
		flags += " --tokens"
	}
	if v.Groups {
		flags += " --groups"
	}
	if v.Shares {
		flags += " --share"
	}
	if v.Streams {
		flags += " --streams"
	}
	if v.Tiered {
		flags += " --tiered"
	}
	if v.Availability {
		flags += " --availability"
	}
	if v.Ordinary {
		flags += " --ordinary"
	}
	if v.With != "" {
		flags += " --with " + v.With
	}
	if v.Strict != "" {
		flags += " --strict " + v.Strict
	}
	if v.Rule != "" {
		flags += " --election-rule " + v.Rule
	}
	if v.Model != "" {
		flags += " --model " + v.Model
	}
	if v.Safe {
		flags += " --safe"
	}
	if v.Checkers != "" {
		flags += " --checkers " + v.Checkers
	}
	return flags
}

// Variant is what its seed was drawn with. It is zero for a default seed.
func (s *Schedule) Variant() Variant {
	v := s.variant
	v.Checkers = s.checkerNames()
	return v
}

// variantLine is the line of a schedule's text that keeps its variant. It decides nothing in a run.
func (v Variant) variantLine() string {
	if v == (Variant{}) {
		return ""
	}
	text, err := json.Marshal(v)
	invariant.Check(err == nil, "variant as JSON: %v", err)
	return "variant " + quoteWord(string(text)) + "\n"
}

// Draw is the schedule of a seed.
func Draw(seed uint64) *Schedule { return Variant{}.Draw(seed) }

// DrawFor is the schedule of a seed for another duration of its main phase; 0 keeps the drawn one.
func DrawFor(seed uint64, d time.Duration) *Schedule { return Variant{Length: d}.Draw(seed) }
