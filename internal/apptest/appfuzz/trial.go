package appfuzz

import (
	"context"
	"time"

	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Test runs the user's test once against a fresh cluster, and stops that cluster before it
// returns. An error means that the test could not be run, and ends the search.
type Test func(ctx context.Context, t Trial) (Outcome, error)

// Trial is what one run needs.
type Trial struct {
	Seed     uint64            // of the cluster
	Observer serve.HitObserver // of the cluster; it injects the faults
	Timeout  time.Duration
	// WaitTimeout is the default timeout of the cluster's waits. It outlasts the faults.
	WaitTimeout time.Duration
	Purpose
	Report    func(text string) // tells the user
	SetStatus func(Status)
	IsKnown   func(warning string) bool // the user has accepted it
	Habits                              // that the runs without faults have shown

	injector *injector
	tour     *tour // nil outside a sweep
}

// Purpose is why a search does a run. The zero value is for a seed or a regression file.
type Purpose struct {
	IsBaseline  bool // it has no faults, and the test has not passed yet
	IsFirst     bool // of the search
	IsShrinking bool // it repeats a failure, and its own is no result yet
}

// Attach has an Application begin the faults of instances. The test calls it before the cluster
// starts.
func (t Trial) Attach(a Application) { t.injector.application = a }

// Habits are what an application does in a run without faults. Some checks depend on them.
type Habits struct {
	Commits       bool // its groups commit soon after its output
	ReadsFromPast bool // a client fetches below the committed offsets
	Stalls        bool // a record can wait for seconds, as in a batch
}

// Outcome is how one run ended.
type Outcome struct {
	Failure string // one line; empty if the test passed
	// Symptom is equal for failures that are alike. Default: Failure without its numbers.
	Symptom   string
	Output    string        // up to MaxKept bytes
	Took      time.Duration // by the test's clock
	Recording *schedule.Schedule
	Reporter  Reporter // may be nil

	// The rest is about an application.
	Dir              string // of the run; the search removes it unless it reports the run
	Exits            []Exit
	Records, Refused int // in the input; those of them that no instance has acknowledged
	Missed           int // faults that did not begin, because no signal would have had an effect
	Warnings         []Warning
	Habits
}

// Exit is the end of an instance that no fault has caused.
type Exit struct {
	Instance string `json:"instance"`
	Reason   string `json:"reason"`
}
