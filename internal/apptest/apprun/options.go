// Package apprun is the test of lockstep test --app. It starts an application's instances, writes
// their input, begins the faults of instances, waits until the application has caught up, and
// checks its output.
//
// It reads topics from the simulated brokers' disks, so no fault disturbs its view of them.
package apprun

import (
	"errors"
	"fmt"
	"slices"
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

// Output is the topics of which one must get each record, or only Standard.
type Output []string

func (o Output) String() string {
	if o[0] == Standard {
		return "the standard output"
	}
	return strings.Join(o, "|")
}

// Options describe an application. They have the names of the flags of lockstep test.
type Options struct {
	App          string // a line for the shell
	Instances    int
	Inputs       []string // topics, or only Standard; empty with a Request
	Request      *Request // that brings each record to an instance; may be nil
	Join         bool     // each id is written to every input, and not to one of them
	Outputs      []Output // none: only committed offsets show progress
	Groups       []string // whose commits count; none: all that commit on an input
	Expect       Guarantee
	Ordered      bool
	Check        string // a line for the shell; may be empty
	Samples      Samples
	Records      int  // written at a steady rate; faults and the final probes add more
	ExitFails    bool // an instance that exits by itself fails the run
	WarningsFail bool // so does each warning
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
	case o.Inputs == nil && o.Request == nil:
		return errors.New("--app needs --input: the topic that the application reads, - for a " +
			"producer that reads lines from its standard input, or a request such as 'POST /orders'")
	case o.Outputs == nil && o.Check == "":
		return errors.New("--app needs something to check: --output TOPIC, --output - for a " +
			"consumer that prints its records, or --check COMMAND")
	}
	return o.validateTopics()
}

func (o *Options) validateTopics() error {
	outputs := slices.Concat(o.Outputs...)
	switch {
	case o.Request != nil && o.Inputs != nil || o.readsLines() && len(o.Inputs) > 1:
		return errors.New("only topics can be several inputs: - or a request must be the only --input")
	case slices.Contains(outputs, Standard) && len(outputs) > 1:
		return errors.New("only topics can be several outputs: - must be the only --output")
	case !o.readsTopic() && !o.writesTopic():
		return errors.New("an input of lines or requests needs --output TOPIC, to which the " +
			"application sends them")
	case o.Join && len(o.Inputs) < 2:
		return errors.New("--join needs at least two --input topics")
	case o.Groups != nil && !o.readsTopic():
		return errors.New("--group needs an --input topic")
	}
	topics := o.Topics()
	for i, topic := range topics {
		if slices.Contains(topics[:i], topic) {
			return fmt.Errorf("%s is named twice: all inputs and outputs must differ", topic)
		}
	}
	return o.Samples.validate(o)
}

func (o *Options) readsLines() bool  { return slices.Contains(o.Inputs, Standard) }
func (o *Options) readsTopic() bool  { return o.Request == nil && !o.readsLines() }
func (o *Options) writesTopic() bool { return o.Outputs != nil && o.Outputs[0][0] != Standard }

// Topics are the topics of the inputs and the outputs.
func (o *Options) Topics() []string {
	names := slices.Concat(o.Inputs, slices.Concat(o.Outputs...))
	return slices.DeleteFunc(names, func(name string) bool { return name == Standard })
}
