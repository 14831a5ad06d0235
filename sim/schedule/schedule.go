// Package schedule is what decides a run, as data: options, faults, host names, their text form, and how a seed draws them.
package schedule

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Schedule is all that decides a run. As text it outlives changes of whatever drew it.
type Schedule struct {
	Build    string
	Scenario string // a word on where it comes from
	Seed     uint64
	Options  Options
	Faults   []Fault // by time
	Inputs   []Input // of live clients, by time
	Expected Expected
	Checkers []CustomChecker
	Window   Window

	variant Variant
}

// Expected is how a run of the schedule ended, for whoever runs it again. It decides nothing.
type Expected struct {
	Digest  string // of that run, 16 hexadecimal digits; empty: nobody says
	Outcome string // "passed", or the promise that was broken, as P1; likewise
	// TestFailure is why the application's test failed, in a recording. No replay can check it.
	TestFailure string
}

// String is the schedule as text, which ParseSchedule reads.
func (s *Schedule) String() string {
	var b strings.Builder
	if s.Build != "" {
		fmt.Fprintf(&b, "build %s\n", quoteWord(s.Build))
	}
	if s.Scenario != "" {
		fmt.Fprintf(&b, "scenario %s\n", quoteWord(s.Scenario))
	}
	fmt.Fprintf(&b, "seed %d\n", s.Seed)
	b.WriteString(s.variant.variantLine())
	o := &s.Options
	fmt.Fprintf(&b, "for %s\nsettle %s\nunbounded %t\n", o.For, o.Settle, o.Unbounded)
	if s.Window != (Window{}) {
		fmt.Fprintf(&b, "window %s\n", formatFields(s.Window.fields()))
	}
	if o.Strict != "" {
		fmt.Fprintf(&b, "strict %s\n", o.Strict)
	}
	if o.Idle != 0 {
		fmt.Fprintf(&b, "idle %s\n", o.Idle)
	}
	if o.Encore {
		b.WriteString("encore true\n")
	}
	for _, c := range s.Checkers {
		fmt.Fprintf(&b, "checker %s\n", c.Name)
	}
	fmt.Fprintf(&b, "cluster %s\n", formatFields(newAreGiven(o.Cluster.fields(), "delete.records")))
	for i := range o.Cluster.Nodes {
		fmt.Fprintf(&b, "node %s\n", formatFields(newAreGiven(o.Cluster.Nodes[i].fields(), "voter")))
	}
	o.Cluster.writeRacks(&b)
	if o.Live.On() {
		fmt.Fprintf(&b, "live %s\n", formatFields(given(o.Live.fields())))
	}
	for _, p := range o.Properties {
		fmt.Fprintf(&b, "property %s\n", quoteProperty(withoutSecret(p)))
	}
	if len(o.Buggify) > 0 {
		fmt.Fprintf(&b, "buggify %s\n", formatBuggify(o.Buggify))
	}
	for _, t := range o.Thresholds {
		fmt.Fprintf(&b, "threshold %s=%d\n", t.Name, t.Value)
	}
	if o.HasTier() {
		fmt.Fprintf(&b, "tiered %s\n", formatFields(newAreGiven(o.Tier.fields(), "cache.bytes")))
	}
	for i := range o.Topics {
		fmt.Fprintf(&b, "topic %s\n", formatFields(newAreGiven(o.Topics[i].lineFields(), "flush")))
	}
	for i := range o.Producers {
		fmt.Fprintf(&b, "producer %s\n", formatFields(newAreGiven(o.Producers[i].fields(), "only")))
	}
	for i := range o.Consumers {
		fmt.Fprintf(&b, "consumer %s\n", formatFields(newAreGiven(o.Consumers[i].fields(), "committed")))
	}
	if o.hasOffsets() {
		fmt.Fprintf(&b, "offsets %s\n", formatFields(given(o.Offsets.fields()[1:])))
	}
	for i := range o.Groups {
		fmt.Fprintf(&b, "group %s\n", formatFields(newAreGiven(o.Groups[i].fields(), "into")))
	}
	if o.HasTransactions() {
		fmt.Fprintf(&b, "transactions %s\n", formatFields(given(o.Transactions.fields())))
	}
	for i := range o.Txns {
		fmt.Fprintf(&b, "txn %s\n", formatFields(o.Txns[i].fields()))
	}
	if o.HasShares() {
		fmt.Fprintf(&b, "shares %s\n", formatFields(given(o.Shares.fields())))
	}
	if o.HasDeadLetters() {
		fmt.Fprintf(&b, "letters %s\n", formatFields(given(o.Shares.Letters.fields()[1:])))
	}
	if o.HasSentry() {
		fmt.Fprintf(&b, "sentry %s\n", formatFields(given(o.Sentry.fields())))
	}
	if o.Rule.On() {
		fmt.Fprintf(&b, "rule %s\n", formatFields(newAreGiven(o.Rule.fields(), "lab")))
	}
	for i := range s.Faults {
		fmt.Fprintf(&b, "fault %s\n", formatFields(newAreGiven(s.Faults[i].fields(), "label")))
	}
	for i := range s.Inputs {
		fmt.Fprintf(&b, "%s\n", &s.Inputs[i])
	}
	if e := s.Expected; e.Digest != "" {
		fmt.Fprintf(&b, "digest %s\n", e.Digest)
	}
	if e := s.Expected; e.Outcome != "" {
		fmt.Fprintf(&b, "outcome %s\n", e.Outcome)
	}
	if e := s.Expected; e.TestFailure != "" {
		fmt.Fprintf(&b, "test-failure %s\n", quoteWord(e.TestFailure))
	}
	return b.String()
}

// ParseSchedule reads a schedule. Empty lines and those that start with # mean nothing.
func ParseSchedule(text string) (*Schedule, error) {
	s := &Schedule{Options: Options{Cluster: DefaultCluster()}}
	n := 0
	for line := range strings.Lines(text) {
		n++
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if err := s.parseLine(words[0], words[1:]); err != nil {
			return nil, fmt.Errorf("schedule, line %d: %w", n, err)
		}
	}
	return s, s.Check()
}

func (s *Schedule) parseLine(verb string, words []string) (err error) {
	o := &s.Options
	switch verb {
	case "cluster":
		return parseFields(words, o.Cluster.fields())
	case "window":
		return s.Window.parse(words)
	case "node":
		o.Cluster.Nodes = append(o.Cluster.Nodes, NodeOptions{ID: -1})
		return parseFields(words, o.Cluster.Nodes[len(o.Cluster.Nodes)-1].fields())
	case "rule":
		return parseFields(words, o.Rule.fields())
	case "rack":
		return o.Cluster.parsePlacement(words)
	case "distance":
		return o.Cluster.parseDistance(words)
	case "live":
		return parseFields(words, o.Live.fields())
	case "property":
		o.Properties = append(o.Properties, withoutSecret(unquoteWord(strings.Join(words, " "))))
		return nil
	case "variant":
		text := unquoteWord(strings.Join(words, " "))
		if json.Unmarshal([]byte(text), &s.variant) != nil {
			return fmt.Errorf(`variant: %s is not JSON with flags, such as {"shares":true}`, text)
		}
		return nil
	case "buggify":
		o.Buggify, err = parseBuggify(words)
		return err
	case "topic":
		o.Topics = append(o.Topics, TopicOptions{})
		return parseFields(words, o.Topics[len(o.Topics)-1].lineFields())
	case "tiered":
		o.Tier = PlainTier()
		return parseFields(words, o.Tier.fields())
	case "producer":
		o.Producers = append(o.Producers, plainProducer())
		return parseFields(words, o.Producers[len(o.Producers)-1].fields())
	case "consumer":
		o.Consumers = append(o.Consumers, PlainConsumer())
		return parseFields(words, o.Consumers[len(o.Consumers)-1].fields())
	case "offsets":
		o.Offsets = PlainOffsets()
		return parseFields(words, o.Offsets.fields()[1:])
	case "group":
		o.Groups = append(o.Groups, PlainGroup())
		return parseFields(words, o.Groups[len(o.Groups)-1].fields())
	case "transactions":
		o.Transactions = PlainTransactions()
		return parseFields(words, o.Transactions.fields())
	case "txn":
		o.Txns = append(o.Txns, PlainTxn())
		return parseFields(words, o.Txns[len(o.Txns)-1].fields())
	case "shares":
		o.Shares = PlainShares()
		return parseFields(words, o.Shares.fields())
	case "sentry":
		o.Sentry = plainSentry()
		return parseFields(words, o.Sentry.fields())
	case "letters":
		o.Shares.Letters = PlainLetters()
		return parseFields(words, o.Shares.Letters.fields()[1:])
	case "fault":
		s.Faults = append(s.Faults, Fault{Kind: NumKinds}) // the line has to say which
		last := len(s.Faults) - 1
		f := &s.Faults[last]
		err := parseFields(words, f.fields())
		isUnnamed := func(other Fault) bool { return other.Label == "" }
		if isUnnamed(*f) && slices.ContainsFunc(s.Faults[:last], isUnnamed) {
			f.Label = fmt.Sprintf("unnamed/%d", last+1)
		}
		return err
	}
	if kind, ok := inputKind(verb); ok {
		in, err := parseInput(kind, words)
		s.Inputs = append(s.Inputs, in)
		return err
	}
	if len(words) != 1 {
		if err := new(Schedule).parseScalar(verb, ""); errors.Is(err, errUnknownLine) {
			return err
		}
		return fmt.Errorf("%q takes one value", verb)
	}
	return s.parseScalar(verb, unquoteWord(words[0]))
}

var errUnknownLine = errors.New("unknown line")

func (s *Schedule) parseScalar(verb, value string) (err error) {
	switch verb {
	case "build":
		s.Build = value
	case "scenario":
		s.Scenario = value
	case "digest":
		if _, err := strconv.ParseUint(value, 16, 64); err != nil || len(value) != 16 {
			return fmt.Errorf("a digest has 16 hexadecimal digits, but this one is %q", value)
		}
		s.Expected.Digest = value
	case "outcome":
		s.Expected.Outcome = value
	case "test-failure":
		s.Expected.TestFailure = value
	case "seed":
		s.Seed, err = strconv.ParseUint(value, 10, 64)
	case "for", "unbounded", "encore", "idle", "settle":
		o := &s.Options
		err = parseField(verb, value, []field{
			{"for", &o.For}, {"unbounded", &o.Unbounded}, {"encore", &o.Encore}, {"idle", &o.Idle},
			{"settle", &o.Settle},
		})
	case "checker":
		err = ValidateCheckerName(value)
		s.addChecker(value)
	case "threshold":
		err = s.Options.parseThreshold(value)
	case "strict":
		s.Options.Strict = value
	default:
		err = fmt.Errorf("%w %q", errUnknownLine, verb)
	}
	return err
}
