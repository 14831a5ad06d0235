package fuzz

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim/table"
	"github.com/lockstep/lockstep/sim/words"
)

// PrintBrief writes what was tried and found, in a few lines. Print has all the numbers.
func (s *Summary) PrintBrief(w io.Writer) {
	t := table.NewLeft(w)
	add := func(name, format string, args ...any) { _ = t.Append(name, fmt.Sprintf(format, args...)) }
	add("seeds", "%s: %s passed, %s failed, %s inconclusive", words.Thousands(s.Seeds),
		words.Thousands(s.Passed), words.Thousands(s.Violated+s.Broken), words.Thousands(s.Inconclusive))
	for _, x := range s.InconclusiveReasons {
		if s.Violated+s.Broken == 0 { // otherwise the failures need the screen
			add("inconclusive", "%s", x.text())
		}
	}
	add("simulated", "%s", s.simulatedTime())
	add("faults", "%s", s.faultsInBrief())
	add("elections", "%s of partition leaders, %s of controllers",
		words.Thousands(uint64(s.Elections)), words.Thousands(uint64(s.QuorumElections)))
	add("records", "%s acknowledged, %s read",
		words.Thousands(uint64(s.RecordsAcked)), words.Thousands(uint64(s.RecordsRead)))
	if lost := s.expectedLoss(); lost > 0 {
		add("expected loss", "%s that settings such as acks=1 did not protect", counted(lost, "record"))
	}
	if unreached := s.Unreached.inBrief(); unreached != "" {
		add("not reached", "%s", unreached)
	}
	add("violations", "%s", s.violations())
	add("digest", "%s, of build %s", s.Digest, s.Build)
	_ = t.Render()
}

func counted(n int, noun string) string {
	return words.Thousands(uint64(n)) + " " + words.Plural(n, noun)
}

func (s *Summary) simulatedTime() string {
	text := fmt.Sprintf("%.2f hours, %s events", s.SimulatedHours, words.Thousands(s.Events))
	if wall := time.Duration(s.WallSeconds * float64(time.Second)); wall > time.Millisecond {
		text += ", in " + wall.Round(100*time.Millisecond).String()
	}
	return text
}

func (s *Summary) expectedLoss() (records int) {
	for _, l := range s.ExpectedLosses {
		records += int(l.Records)
	}
	return records
}

// faultsInBrief counts the faults that had an effect, and names the most frequent kinds.
func (s *Summary) faultsInBrief() string {
	const named = 3
	kinds := slices.DeleteFunc(slices.Clone(s.Faults), func(f FaultCount) bool {
		return f.Effective == 0
	})
	if len(kinds) == 0 {
		return "none with an effect"
	}
	slices.SortStableFunc(kinds, func(a, b FaultCount) int {
		return cmp.Compare(b.Effective, a.Effective)
	})
	var names []string
	effective := 0
	for i, k := range kinds {
		if effective += k.Effective; i < named {
			names = append(names, k.Kind)
		}
	}
	return fmt.Sprintf("%s with an effect, of %s; most often %s",
		words.Thousands(uint64(effective)), counted(len(kinds), "kind"), strings.Join(names, ", "))
}

// inBrief counts each list that is not empty.
func (u *Unreached) inBrief() string {
	var counts []string
	add := func(noun string, names []string) {
		if len(names) > 0 {
			counts = append(counts, counted(len(names), noun))
		}
	}
	add("feature", u.Features)
	add("fault kind", u.Faults)
	add("API", u.APIs)
	add("API version", u.APIVersions)
	add("checker", u.Checkers)
	return strings.Join(counts, ", ")
}
