package fuzz

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Record is what became of one seed, as a line of a campaign's results. The same build gives the same record for a seed on
// every machine.
type Record struct {
	Seed  uint64 `json:"seed"`
	Build string `json:"build"`
	schedule.Variant
	Verdict run.Verdict `json:"verdict"`
	Promise string      `json:"promise,omitempty"`
	Checker string      `json:"checker,omitempty"`
	Title   string      `json:"title,omitempty"` // of the checker
	Reason  string      `json:"reason,omitempty"`
	Repro   string      `json:"repro,omitempty"`
	Digest  Digest      `json:"digest"`
	Stats   run.Stats   `json:"stats"`
}

// Link shows the run in a page.
func (r *Record) Link(page string) string {
	s := r.Draw(r.Seed)
	s.Build, s.Expected.Digest = r.Build, r.Digest.String()
	return page + s.Link()
}

// NewRecord is the record of a run of what a variant draws for its seed.
func NewRecord(r *run.Result, v schedule.Variant) *Record {
	record := &Record{
		Seed: r.Schedule.Seed, Build: schedule.Build(), Variant: v, Verdict: r.Verdict(), Reason: r.Reason(), Digest: Digest(r.Digest), Stats: r.Stats,
	}
	if record.Verdict == run.Violated {
		record.Promise, record.Checker = r.Violations[0].Promise, r.Violations[0].Checker
		record.Title = r.Violations[0].Title
	}
	if record.failed() {
		record.Repro = r.Repro()
	}
	return record
}

func (r *Record) failed() bool { return r.Verdict == run.Violated || r.Verdict == run.Broken }

// ParseRecord reads a record's JSON.
func ParseRecord(text []byte) (*Record, error) {
	r := new(Record)
	err := json.Unmarshal(text, r)
	if err == nil && r.Build == "" {
		err = errors.New("it names no build")
	}
	if err != nil {
		return nil, fmt.Errorf("not a record of a campaign: %w", err)
	}
	return r, nil
}

// Digest is a run's digest; its text form is 16 hexadecimal digits.
type Digest uint64

func (d Digest) String() string { return fmt.Sprintf("%016x", uint64(d)) }

// MarshalText implements encoding.TextMarshaler.
func (d Digest) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Digest) UnmarshalText(text []byte) error {
	n, err := strconv.ParseUint(string(text), 16, 64)
	*d = Digest(n)
	return err
}
