package main

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
	"github.com/lockstep/lockstep/interop/chaos/internal/check"
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

// report is the content of the --json file.
type report struct {
	Summary string `json:"summary"`
	Skipped bool   `json:"skipped,omitempty"`
	check.Result
}

// checkRun checks the finished run in dir and prints the result. It may return errViolated.
func checkRun(dir, jsonFile string) error {
	events, err := history.Load(dir)
	if err != nil {
		return err
	}
	if len(events) == 0 {
		return fmt.Errorf("the history in %s is empty", dir)
	}
	fmt.Printf("chaos: checking %d events and the segments\n", len(events))
	r, err := evaluate(dir, events)
	if err != nil {
		return err
	}
	for _, violation := range r.Violations {
		fmt.Println("chaos: violation:", violation)
	}
	fmt.Println("chaos:", r.Summary)
	if err := r.save(jsonFile); err != nil || len(r.Violations) == 0 {
		return err
	}
	return fmt.Errorf("%w; the history, logs and data are in %s", errViolated, dir)
}

func evaluate(dir string, events []history.Event) (report, error) {
	r, outcome := report{Result: check.Run(dir, events)}, "Failed"
	if len(r.Violations) == 0 { // a real violation already shows that the check can fail
		switch found, err := check.FindsPlantedLoss(dir, events); {
		case err != nil:
			return r, err
		case found:
			outcome = "No violation, and the planted loss was found"
		default:
			r.Violations = append(r.Violations, "planted: the check has missed the planted loss")
		}
	}
	took := events[len(events)-1].Time.Sub(events[0].Time).Round(time.Second)
	r.Summary = fmt.Sprintf("%s: %v on %s; %s.", outcome, took, events[0].Text, r.Totals())
	return r, nil
}

func saveSkipped(jsonFile string, reason error) error {
	empty := check.Result{Violations: []string{}, Counts: map[string]int{}}
	return report{Summary: reason.Error(), Skipped: true, Result: empty}.save(jsonFile)
}

func (r report) save(file string) error {
	if file == "" {
		return nil
	}
	return recorded.Write(file, r)
}
