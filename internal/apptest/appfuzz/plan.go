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
	// IsAwaited: the run of an application keeps it busy until each step has met its request. A
	// seed has many steps, and may draw requests that never come.
	IsAwaited bool
}

func (p Plan) withSeed(seed uint64) Plan { return Plan{Seed: seed, Steps: p.Steps} }

// Step is a fault that begins just before a request takes effect.
type Step struct {
	Source
	Number int // of the request among those of its source, from 1
	// IsSequel: Number counts only the requests after the begin of the plan's previous step.
	IsSequel bool
	// IsRetry: the step is a sequel, and waits for a request to the broker of that previous fault.
	IsRetry bool
	Fault   schedule.Fault
	// Aimed is a fault of a client or of requests, if it has a kind. Its duration is Fault.For, and
	// the rest of Fault is unused.
	Aimed serve.Fault
	// Own is one of ownKinds, or empty. Its duration is Fault.For, too. With Aimed.Delay, the
	// request of MoveLeaders arrives that much later, so that it meets a former leader.
	Own string

	// The injector sets these.
	index int // in the plan
	began int // the number of its request among all of its source
}

// without returns the steps of a run except those from i up to j. A sequel of a removed step keeps
// the request at which it began.
func without(steps []Step, i, j int) []Step {
	rest := slices.Delete(slices.Clone(steps), i, j)
	if i < len(rest) && i < j && rest[i].IsSequel {
		rest[i].IsSequel, rest[i].IsRetry, rest[i].Number = false, false, max(rest[i].began, 1)
	}
	return rest
}

func (s *Step) isAimed() bool { return s.Aimed.Kind != "" }

// isOfRequests reports whether the fault has an effect only if it hits a request.
func (s *Step) isOfRequests() bool {
	return s.isAimed() && !slices.Contains(instanceKinds, s.Aimed.Kind)
}

func (s *Step) kind() string { return cmp.Or(s.Own, s.Aimed.Kind, s.Fault.Kind.String()) }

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
	verb, fault := "at", schedule.FormatFault(s.Fault)
	if s.IsRetry {
		verb = "retry"
	} else if s.IsSequel {
		verb = "then"
	}
	if s.isAimed() {
		fault = s.formatAimed()
	} else if s.Own != "" {
		fault = s.formatOwn()
	}
	return fmt.Sprintf("%s %s %d%s fault %s", verb, s.API.Name(), s.Number, from, fault)
}

// parseStep reads the words after "at", "then" or "retry".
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
	if slices.ContainsFunc(words[3:], isOwnKind) {
		err = s.parseOwn(words[3:])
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
