package appfuzz

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
)

// sender is the application instance that sends a step's request. The step's fault can name it
// like a client id.
const sender = "sender"

// aimAt returns the step's fault for a request of a client id.
func (s *Step) aimAt(client string) serve.Fault {
	f := s.Aimed
	f.For = serve.Duration(s.Fault.For)
	isOfInstance := slices.Contains(instanceKinds, f.Kind)
	if !isOfInstance {
		f.API = cmp.Or(f.API, s.API.Name())
	}
	if f.Kind == serve.DelayRequest {
		f.Delay = cmp.Or(f.Delay, f.For)
	}
	if f.Client != sender {
		return f
	}
	f.Client = cmp.Or(client, "*") // clients without an id cannot be told apart
	// An instance of Kafka Streams has several clients, whose ids share a prefix.
	if prefix, _, ok := strings.Cut(client, streamThread); ok && isOfInstance {
		f.Client = prefix + "-*"
	}
	return f
}

// streamThread is in the client ids of Kafka Streams, after the id of the instance.
const streamThread = "-StreamThread-"

var instanceKinds = []string{serve.StallClient, serve.CutClient, serve.ZombieClient}

// aimedField is a KEY=VALUE of a regression file.
type aimedField struct {
	key   string
	value any // a pointer
}

func (s *Step) aimedFields() []aimedField {
	f := &s.Aimed
	return []aimedField{
		{"kind", &f.Kind}, {"for", &s.Fault.For}, {"client", &f.Client}, {"api", &f.API},
		{"topic", &f.Topic}, {"error", &f.Error}, {"applied", &f.Applied}, {"count", &f.Count},
		{"delay", (*time.Duration)(&f.Delay)},
	}
}

func (s Step) formatAimed() string {
	var words []string
	unset := new(Step).aimedFields()
	for i, field := range s.aimedFields() {
		value := schedule.FormatValue(field.value)
		if value != schedule.FormatValue(unset[i].value) {
			words = append(words, field.key+"="+quoteWord(value))
		}
	}
	return strings.Join(words, " ")
}

func isAimedKind(word string) bool {
	kind, ok := strings.CutPrefix(word, "kind=")
	return ok && (&serve.Fault{Kind: kind}).IsOfClient()
}

// parseAimed reads what formatAimed wrote.
func (s *Step) parseAimed(words []string) error {
	fields := s.aimedFields()
	for _, word := range words {
		key, value, _ := strings.Cut(word, "=")
		i := slices.IndexFunc(fields, func(f aimedField) bool { return f.key == key })
		if i < 0 {
			return errors.New("a fault of a client or of requests has no key " + strconv.Quote(key))
		}
		if err := schedule.ParseValue(value, fields[i].value); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
	}
	if s.Fault.For <= 0 {
		return fmt.Errorf("%s needs a duration, such as for=5s", s.Aimed.Kind)
	}
	f := s.aimAt(sender)
	return f.Check()
}
