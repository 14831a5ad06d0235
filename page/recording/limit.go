package recording

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
)

// What a link may ask a page to do. There is no limit of time: the user can end a run.
const (
	mostBytes      = 256 << 20 // that producers write, as a browser has to hold them
	mostPartitions = 200
	mostClients    = 50
	mostRows       = 400_000 // of a recording's tables
)

// parse reads a schedule and refuses what is too much for a browser.
func parse(text string) (*schedule.Schedule, error) {
	s, err := schedule.ParseSchedule(text)
	if err != nil {
		return nil, err
	}
	if len(s.Checkers) > 0 {
		return nil, fmt.Errorf("the web UI cannot run the custom checker %q: use the report "+
			"command of the program that defines it", s.Checkers[0].Name)
	}
	return s, check(&s.Options)
}

func check(o *schedule.Options) error {
	partitions := 0
	for _, t := range o.Topics {
		partitions += t.Partitions
	}
	written := 0.0
	for _, p := range o.Producers {
		batches := float64(o.For) / float64(max(p.Interval, time.Millisecond))
		written += batches * float64(p.Records) * float64(p.Size)
	}
	clients := len(o.Producers) + len(o.Consumers) + len(o.Groups) + o.TransactorCount()
	switch {
	case partitions > mostPartitions:
		return tooMuch("%d partitions (the limit is %d)", partitions, mostPartitions)
	case clients > mostClients:
		return tooMuch("%d clients (the limit is %d)", clients, mostClients)
	case written > mostBytes:
		return tooMuch("%.0f MiB of records (the limit is %d)", written/(1<<20), mostBytes>>20)
	}
	return nil
}

func tooMuch(what string, args ...any) error {
	const format = "a run with %s is too large for the web UI: `lockstep report` writes it to a file"
	return fmt.Errorf(format, fmt.Sprintf(what, args...))
}
