package appfuzz

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Plan is the faults of one run.
type Plan struct {
	Seed  uint64
	Steps []Step
}

// Step is a fault that begins just before a request takes effect.
type Step struct {
	Source
	Number int // of the request among those of its source, from 1
	Fault  schedule.Fault
	// Aimed is a fault of a client or of requests, if it has a kind. Its duration is Fault.For, and
	// the rest of Fault is unused.
	Aimed serve.Fault
}

func (s *Step) isAimed() bool { return s.Aimed.Kind != "" }

func (s *Step) kind() string { return cmp.Or(s.Aimed.Kind, s.Fault.Kind.String()) }

// Source is the requests of one API from one client id.
type Source struct {
	API    kmsg.Key
	Client string // empty: all clients together
}

// receiver is the broker that gets a step's request. The step's fault can name it like a host.
const receiver = "receiver"

// String is the step as a line of a regression file.
func (s Step) String() string {
	from := ""
	if s.Client != "" {
		from = " from " + quoteWord(s.Client)
	}
	fault := schedule.FormatFault(s.Fault)
	if s.isAimed() {
		fault = s.formatAimed()
	}
	return fmt.Sprintf("at %s %d%s fault %s", s.API.Name(), s.Number, from, fault)
}

// parseStep reads the words after "at".
func parseStep(words []string) (s Step, err error) {
	if len(words) > 3 && words[2] == "from" {
		s.Client = words[3]
		words = append(words[:2:2], words[4:]...)
	}
	if len(words) < 3 || words[2] != "fault" {
		return s, errors.New(`expected "at API NUMBER [from CLIENT-ID] fault KEY=VALUE..."`)
	}
	if s.API, err = parseAPI(words[0]); err != nil {
		return s, err
	}
	if s.Number, err = strconv.Atoi(words[1]); err != nil || s.Number < 1 {
		return s, fmt.Errorf("the request's number is %q: it must be 1 or more", words[1])
	}
	if slices.ContainsFunc(words[3:], isAimedKind) {
		err = s.parseAimed(words[3:])
		return s, err
	}
	s.Fault, err = schedule.ParseFault(words[3:])
	switch f := &s.Fault; {
	case err != nil:
		return s, err
	case f.Kind == schedule.NumKinds:
		return s, errors.New("the fault has no kind=; lockstep faults lists the kinds")
	case f.At != 0 || f.Permanent:
		return s, errors.New("at= and permanent= are not allowed: the fault begins at its " +
			"request, and ends after for=")
	case f.For <= 0 && f.Kind != schedule.Reset:
		return s, fmt.Errorf("%s needs a duration, such as for=5s", f.Kind)
	}
	return s, nil
}

func parseAPI(name string) (kmsg.Key, error) {
	for key := range kmsg.Key(kmsg.MaxKey + 1) {
		if kmsg.RequestForKey(key.Int16()) != nil && strings.EqualFold(key.Name(), name) {
			return key, nil
		}
	}
	return 0, fmt.Errorf("%q is not a Kafka API, such as Produce or OffsetCommit", name)
}
