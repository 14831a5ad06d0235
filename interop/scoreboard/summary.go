package scoreboard

import (
	"time"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

// Summary is the record: the measured part of docs/clients.md.
type Summary struct {
	recorded.Origin
	Outages int
	Scores  []Score
	Sweeps  []Sweep `json:"-"` // have a record of their own
}

// Score sums up the results of a client with some settings. Its texts are the page's cells.
type Score struct {
	Client, Version, Settings            string
	Acknowledged, Failed                 int
	Lost, Duplicated, Reordered, Skipped string
	ProducerStall, ConsumerStall         string
}

// Summarize returns the record of the outages that all clients have met, without its origin.
func Summarize(clients []string, results []Result) *Summary {
	record := new(Summary)
	for _, r := range rows(clients, results) {
		record.Outages = len(r.results)
		record.Scores = append(record.Scores, Score{
			Client: r.client, Version: r.version, Settings: r.settings.Name,
			Acknowledged:  r.sum(func(v *Verdict) int { return v.Acked }),
			Failed:        r.sum(func(v *Verdict) int { return v.Failed }),
			Lost:          r.harmed(func(v *Verdict) []int { return v.Lost }),
			Duplicated:    r.harmed(func(v *Verdict) []int { return v.Doubled }),
			Reordered:     r.harmed(func(v *Verdict) []int { return v.Reordered }),
			Skipped:       r.harmed(func(v *Verdict) []int { return v.Skipped }),
			ProducerStall: r.stalled(func(v *Verdict) time.Duration { return v.WriteStall }),
			ConsumerStall: r.stalled(func(v *Verdict) time.Duration { return v.ReadStall }),
		})
	}
	return record
}
