package lesson

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/metrics"
	"time"

	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Limit is what a run may cost.
type Limit struct {
	Time        time.Duration // on the clock; 0: any
	Memory      uint64        // live bytes of the whole process; 0: any
	Interrupted func() bool   // asked now and then; may be nil
}

// DefaultLimit is a hundred times what a lesson's run costs.
var DefaultLimit = Limit{Time: 10 * time.Second, Memory: 512 << 20}

// The most that a schedule may ask for at once: what costs more in a single turn could not be
// ended.
const (
	mostFaults     = 100
	mostRecords    = 1000
	mostBytes      = 1 << 20
	mostPartitions = 50
)

// errInterrupted says that the user ended the work.
var errInterrupted = errors.New("interrupted")

// lookEvery is how many turns there are between two looks at the clock.
const lookEvery = 1 << 10

// exceeded is the panic that ends a run which costs too much.
type exceeded struct{ error }

// watch plays a schedule, unless it costs too much.
func (l Limit) watch(s *schedule.Schedule) (*Seen, error) {
	if err := checkSize(s); err != nil {
		return nil, err
	}
	began, turns, why := time.Now(), 0, error(nil)
	seen := Watch(s, run.RunOptions{Turn: func(*virtual.World, int32) {
		if turns++; turns%lookEvery == 0 && why == nil {
			why = l.exceeded(began)
		}
		if why != nil {
			panic(exceeded{why}) // the run takes any panic for its end
		}
	}})
	switch r := seen.Result; {
	case why != nil:
		runtime.GC() // the next run is not to pay for what this one had
		return nil, why
	case r.Verdict() == run.Broken && turns == 0 && r.Stack == "": // no node has started
		return nil, fmt.Errorf("the cluster cannot start with these settings: %s", r.Bug)
	case r.Verdict() == run.Broken:
		return nil, fmt.Errorf("the simulator failed, please show this to your teacher: %s", r.Bug)
	}
	return seen, nil
}

func (l Limit) exceeded(began time.Time) error {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	switch {
	case l.Interrupted != nil && l.Interrupted():
		return errInterrupted
	case l.Time > 0 && time.Since(began) > l.Time:
		return fmt.Errorf("it is too expensive: its run was stopped at the time limit of %s",
			l.Time)
	case sample[0].Value.Uint64() > l.Memory && l.Memory > 0:
		return fmt.Errorf("it is too expensive: its run was stopped at the memory limit of %d MB",
			l.Memory>>20)
	}
	return nil
}

// checkSize refuses a schedule that costs too much before its run could be stopped.
func checkSize(s *schedule.Schedule) error {
	if len(s.Faults) > mostFaults {
		return fmt.Errorf("it is too expensive: %d faults; the limit is %d",
			len(s.Faults), mostFaults)
	}
	for _, p := range s.Options.Producers {
		if p.Records > mostRecords || p.Size > mostBytes/p.Records {
			return fmt.Errorf("it is too expensive: batches of %d records of %d bytes; the limit "+
				"is %d records and %d bytes in all", p.Records, p.Size, mostRecords, mostBytes)
		}
	}
	for _, t := range s.Options.Topics {
		if t.Partitions > mostPartitions {
			return fmt.Errorf("it is too expensive: %d partitions of topic %s; the limit is %d",
				t.Partitions, t.Name, mostPartitions)
		}
	}
	return nil
}
