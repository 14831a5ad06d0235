package schedule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// The parts of a schedule, for whoever draws schedules in another way than from a seed.

// Places are names of whom a kind of fault can strike: those of hosts, and the roles that some host has at any time.
func Places(k Kind, o *Options) []string {
	places := append(HostNames(o), RoleController, RoleVoter, RoleLastVoter, AllBrokers)
	for _, t := range o.TopicPointers() {
		for p := range t.Partitions {
			for _, role := range partitionRoles {
				places = append(places, of(role, event.Partition{Topic: t.Name, Index: int32(p)}))
			}
		}
	}
	return slices.DeleteFunc(places, func(place string) bool { return k.checkTarget(place, o) != nil })
}

// SizeOf is one of the sizes that mean something to a kind of fault.
func SizeOf(k Kind, variant uint64) int64 {
	return cmp.Or(drawSize(virtual.Rand(variant, "size"), k, allFiles()), usualSizes[k])
}

// SortFaults puts faults in the order in which they begin.
func SortFaults(faults []Fault) {
	slices.SortStableFunc(faults, func(a, b Fault) int { return cmp.Compare(a.At, b.At) })
}

// IsScheduleLine reports whether a line could be one of a schedule's.
func IsScheduleLine(line string) bool {
	words := strings.Fields(line)
	return len(words) > 1 && new(Schedule).parseLine(words[0], words[1:]) == nil
}

// GoString is the schedule as text on lines of its own, for rapid's log.
func (s *Schedule) GoString() string { return "\n" + s.String() }

// ParseFaults reads the fault lines of a schedule, with or without the word fault before them. Other lines mean nothing.
func ParseFaults(text string) ([]Fault, error) {
	var s Schedule
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) > 0 && strings.HasPrefix(words[0], "kind=") {
			words = append([]string{"fault"}, words...)
		}
		if len(words) == 0 || words[0] != "fault" {
			continue
		}
		if err := s.parseLine(words[0], words[1:]); err != nil {
			return nil, fmt.Errorf("fault %q: %w", strings.TrimSpace(line), err)
		}
		if f := &s.Faults[len(s.Faults)-1]; f.Label == "" && f.Kind < NumKinds {
			f.Label = s.freeLabel(f.Kind)
		}
	}
	return s.Faults, nil
}
