// Package apprun is the test of lockstep test --app. It starts an application's instances, writes
// their input, begins the faults of instances, waits until the application has caught up, and
// checks its output.
//
// It reads topics from the simulated brokers' disks, so no fault disturbs its view of them.
package apprun

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// Guarantee is how often each input record must be in the output.
type Guarantee string

// The guarantees.
const (
	ExactlyOnce Guarantee = "exactly-once"
	AtLeastOnce Guarantee = "at-least-once"
	AtMostOnce  Guarantee = "at-most-once"
)

func (g Guarantee) forbidsLoss() bool       { return g != AtMostOnce }
func (g Guarantee) forbidsDuplicates() bool { return g != AtLeastOnce }

// Standard stands for the instances' standard input or output, in place of a topic.
const Standard = "-"

// Options describe an application. They have the names of the flags of lockstep test.
type Options struct {
	App       string // a line for the shell
	Instances int
	Input     string // a topic, or Standard
	Output    string // a topic, Standard, or empty: only committed offsets show progress
	Expect    Guarantee
	Ordered   bool
	Check     string // a line for the shell; may be empty
	Samples   Samples
	Records   int  // written at a steady rate; faults and the final probes add more
	ExitFails bool // an instance that exits by itself fails the run
	// StuckAfter is how long a run waits for progress while no fault is active. 0: derived from
	// the timeouts in the application's requests.
	StuckAfter time.Duration
	Timeout    time.Duration // of one run; 0: none
}

const (
	maxInstances = 16
	maxRecords   = 100_000
)

// Validate finds options that contradict each other.
func (o *Options) Validate() error {
	switch {
	case o.App == "":
		return errors.New("--app is empty: it must be the command that starts one instance")
	case o.Instances < 1 || o.Instances > maxInstances:
		return fmt.Errorf("--instances %d: must be between 1 and %d", o.Instances, maxInstances)
	case o.Records < 1 || o.Records > maxRecords:
		return fmt.Errorf("--records %d: must be between 1 and %d", o.Records, maxRecords)
	case o.Expect != ExactlyOnce && o.Expect != AtLeastOnce && o.Expect != AtMostOnce:
		return fmt.Errorf("--expect %s: must be %s, %s or %s", o.Expect, ExactlyOnce, AtLeastOnce,
			AtMostOnce)
	case o.Input == "":
		return errors.New("--app needs --input: the topic that the application reads, or - for " +
			"a producer that reads lines from its standard input")
	case o.Input == Standard && !o.writesTopic():
		return errors.New("--input - needs --output TOPIC, to which the application sends the lines")
	case strings.Contains(o.Input+o.Output, ","):
		return errors.New("--input and --output take one topic each; --topic creates further ones")
	case o.Input == o.Output:
		return fmt.Errorf("--input and --output are both %s: they must differ", o.Input)
	case o.Output == "" && o.Check == "":
		return errors.New("--app needs something to check: --output TOPIC, --output - for a " +
			"consumer that prints its records, or --check COMMAND")
	}
	return nil
}

func (o *Options) readsTopic() bool  { return o.Input != Standard }
func (o *Options) writesTopic() bool { return o.Output != "" && o.Output != Standard }

// Topics are the topics of the input and the output.
func (o *Options) Topics() (names []string) {
	if o.readsTopic() {
		names = append(names, o.Input)
	}
	if o.writesTopic() {
		names = append(names, o.Output)
	}
	return names
}
