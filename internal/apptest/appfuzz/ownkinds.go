package appfuzz

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	simrun "github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The kinds of fault that only a step can have. The first three consist of faults of a schedule.
// The others need an Application.
const (
	Outage          = "outage"
	BrokerStaysDown = "broker-stays-down"
	MoveLeaders     = "move-leaders"

	KillInstance    = "kill-instance"
	PauseInstance   = "pause-instance"
	StopInstance    = "stop-instance"
	RestartInstance = "restart-instance"
	AddInstance     = "add-instance"
	MorePartitions  = "more-partitions"
)

// Application runs the instances of the application under test.
type Application interface {
	// Strike begins a fault just before the current request takes effect, and reports whether it
	// has changed anything. It is called on the simulation's loop.
	Strike(l *simrun.Live, kind string, duration time.Duration) (bool, error)
}

// ownKind is a kind of fault that only a step can have.
type ownKind struct {
	hasDuration bool
	// faults returns the faults that the kind consists of now. It is nil if an Application begins
	// the kind.
	faults func(l *simrun.Live, s *Step, broker int32) []schedule.Fault
}

var ownKinds = map[string]ownKind{
	Outage:          {true, killAll},
	BrokerStaysDown: {false, killUntilHealed},
	MoveLeaders:     {false, moveLeaders},
	KillInstance:    {hasDuration: true},
	PauseInstance:   {hasDuration: true},
	StopInstance:    {hasDuration: true},
	RestartInstance: {},
	AddInstance:     {hasDuration: true},
	MorePartitions:  {},
}

func (s *Step) needsApplication() bool { return s.Own != "" && ownKinds[s.Own].faults == nil }

const (
	// untilHealed is the duration that package serve shows as "until it is healed".
	untilHealed = 365 * 24 * time.Hour
	// OperatorTime is how long a simulated operator tries to move a leader or to add a partition.
	OperatorTime = 3 * time.Second
)

func killAll(l *simrun.Live, s *Step, _ int32) (faults []schedule.Fault) {
	for _, n := range l.Cluster().Machines {
		faults = append(faults, schedule.Fault{Kind: schedule.Kill, Target: n.Name, For: s.Fault.For})
	}
	return faults
}

func killUntilHealed(_ *simrun.Live, _ *Step, broker int32) []schedule.Fault {
	return []schedule.Fault{
		{Kind: schedule.Kill, Target: schedule.NodeName(broker), For: untilHealed},
	}
}

// canSpareBroker reports whether the quorum and every partition take writes without one broker of
// a healthy cluster.
func canSpareBroker(l *simrun.Live, broker int32) bool {
	c := l.Cluster()
	ok, replicas := len(c.Machines) >= 3, c.Broker(broker).Replicas()
	c.NewestImage().Partitions(func(p *metadata.Partition) bool {
		ok = ok && len(p.ISR) > max(replicas.MinISROf(p.Topic), 1)
		return ok
	})
	return ok
}

// moveLeaders moves the leaders away from a broker: at a request to a coordinator those of the
// internal topics, and otherwise those of the application's topics.
func moveLeaders(l *simrun.Live, s *Step, broker int32) (faults []schedule.Fault) {
	const most = 8
	isToCoordinator := !slices.Contains(leaderAPIs, s.API)
	image := l.Cluster().NewestImage()
	if image == nil {
		return nil
	}
	image.Partitions(func(p *metadata.Partition) bool {
		if p.Leader == broker && len(p.ISR) > 1 && config.IsInternal(p.Topic) == isToCoordinator {
			place := schedule.Place{Role: schedule.RoleLeader, Partition: p.Key()}
			faults = append(faults, schedule.Fault{
				Kind: schedule.ElectLeader, Target: place.String(), Size: schedule.ElectAnother,
				For: OperatorTime,
			})
		}
		return len(faults) < most
	})
	plan := l.Recording() // a fault cannot name a partition that was added to one of its topics
	return slices.DeleteFunc(faults, func(f schedule.Fault) bool {
		return f.Check(&plan.Options) != nil
	})
}

// leaderAPIs are the APIs that are about the leaders of the application's partitions.
var leaderAPIs = []kmsg.Key{
	kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.Metadata, kmsg.ShareFetch, kmsg.ShareAcknowledge,
	kmsg.OffsetForLeaderEpoch,
}

func (s Step) formatOwn() string {
	if s.Aimed.Delay > 0 {
		return "kind=" + s.Own + " delay=" + s.Aimed.Delay.String()
	}
	if !ownKinds[s.Own].hasDuration {
		return "kind=" + s.Own
	}
	return "kind=" + s.Own + " for=" + schedule.FormatValue(&s.Fault.For)
}

func isOwnKind(word string) bool {
	name, isKind := strings.CutPrefix(word, "kind=")
	_, isOwn := ownKinds[name]
	return isKind && isOwn
}

// parseOwn reads what formatOwn wrote.
func (s *Step) parseOwn(words []string) error {
	for _, word := range words {
		switch key, value, _ := strings.Cut(word, "="); {
		case isOwnKind(word):
			s.Own = value
		case key == "delay" && slices.Contains(words, "kind="+MoveLeaders):
			if err := schedule.ParseValue(value, (*time.Duration)(&s.Aimed.Delay)); err != nil {
				return fmt.Errorf("delay: %w", err)
			}
		case key != "for":
			return errors.New("this kind of fault takes only for=, not " + strconv.Quote(word))
		default:
			if err := schedule.ParseValue(value, &s.Fault.For); err != nil {
				return fmt.Errorf("for: %w", err)
			}
		}
	}
	switch hasDuration := ownKinds[s.Own].hasDuration; {
	case hasDuration && s.Fault.For <= 0:
		return fmt.Errorf("%s needs a duration, such as for=5s", s.Own)
	case !hasDuration && s.Fault.For != 0:
		return fmt.Errorf("%s has no duration", s.Own)
	}
	return nil
}
