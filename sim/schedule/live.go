package schedule

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Clients is the host name of the live clients: programs outside of the simulation that use its
// cluster. They share one host, as they share a machine.
const Clients = "clients"

// LiveOptions say how live clients find the cluster. The zero value is a cluster that has none.
type LiveOptions struct {
	// Brokers is where live clients reach each broker, "host:port,…". Metadata answers name these.
	Brokers string
	// Clock is what the brokers' wall clocks say when the run starts, as RFC 3339 has it: live
	// clients write the time of day into their records. Empty: as in any other run.
	Clock string
	// Users are the SASL users, "name,…". Live clients must authenticate as one of them, with
	// PlainMessage. Empty: they do not authenticate.
	Users string
	// Planned is the duration that the schedule had while it was served, if that differs from the
	// recording's and simulated clients depend on it; otherwise 0.
	Planned time.Duration
}

// Planned is the duration by which simulated clients plan.
func (o *Options) Planned() time.Duration { return cmp.Or(max(o.Live.Planned, 0), o.For) }

// On reports whether the cluster has live clients.
func (l *LiveOptions) On() bool { return l.Brokers != "" }

// Addresses are where live clients reach the brokers, by id.
func (l *LiveOptions) Addresses() []string { return strings.Split(l.Brokers, ",") }

// UnixMilli is Clock in milliseconds; ok is false if it says nothing.
func (l *LiveOptions) UnixMilli() (ms int64, ok bool) {
	t, err := time.Parse(time.RFC3339Nano, l.Clock)
	return t.UnixMilli(), err == nil
}

func (l *LiveOptions) fields() []field {
	return []field{
		{"brokers", &l.Brokers}, {"clock", &l.Clock}, {"users", &l.Users}, {"planned", &l.Planned},
	}
}

func (l *LiveOptions) check(brokers int) error {
	switch _, hasTime := l.UnixMilli(); {
	case !l.On():
		return errors.New("live: brokers are missing, as in brokers=127.0.0.1:9092")
	case len(l.Addresses()) != brokers:
		return fmt.Errorf("live: brokers has %d addresses for %d brokers", len(l.Addresses()), brokers)
	case l.Clock != "" && !hasTime:
		return fmt.Errorf("live: clock=%s is not a time such as 2026-01-31T12:00:00Z", l.Clock)
	}
	for _, a := range l.Addresses() {
		if host, port, ok := strings.Cut(a, ":"); !ok || host == "" || port == "" {
			return fmt.Errorf("live: %q is not host:port", a)
		}
	}
	return nil
}

// checkLive finds what a cluster without live clients cannot have, and inputs that no run makes.
func (s *Schedule) checkLive() error {
	if l := &s.Options.Live; *l != (LiveOptions{}) {
		if s.Options.Cluster.Guests > 0 {
			return errors.New("live: guests=1 enables access control, and live clients cannot " +
				"authenticate")
		}
		if err := l.check(s.Options.Cluster.Brokers); err != nil {
			return err
		}
	} else if len(s.Inputs) > 0 {
		return errors.New("inputs need a live line")
	}
	last := time.Duration(0)
	for i := range s.Inputs {
		in := &s.Inputs[i]
		if err := in.check(&s.Options); err != nil {
			return fmt.Errorf("%s at=%s: %w", in.Kind, in.At, err)
		}
		if in.At < last {
			return fmt.Errorf("%s at=%s comes after an input at %s", in.Kind, in.At, last)
		}
		last = in.At
	}
	return nil
}

// Set gives every node properties, "key=value" each, above those that it has. It replaces
// the value of a password with a placeholder.
func (s *Schedule) Set(properties ...string) {
	s.Options.Properties = slices.Clone(s.Options.Properties)
	for _, p := range properties {
		key, _, _ := strings.Cut(p, "=")
		s.Options.Properties = slices.DeleteFunc(s.Options.Properties, func(old string) bool {
			return strings.HasPrefix(old, key+"=")
		})
		s.Options.Properties = append(s.Options.Properties, withoutSecret(p))
	}
}

// Property is what Properties say of a key; empty if they do not name it.
func (o *Options) Property(key string) string {
	for _, p := range o.Properties {
		if k, value, _ := strings.Cut(p, "="); k == key {
			return value
		}
	}
	return ""
}
