package fuzz

import (
	"fmt"
	"io"
	"strings"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/table"
)

// Coverage counts the runs of a campaign in which a feature was used and a kind of fault had an effect.
type Coverage struct {
	Together [run.NumFeatures][schedule.NumKinds]uint64
	Features [run.NumFeatures]uint64
	Kinds    [schedule.NumKinds]uint64
}

// Add takes in a run's numbers.
func (c *Coverage) Add(s *run.Stats) {
	for k, n := range s.Effective {
		if n > 0 {
			c.Kinds[k]++
		}
	}
	for f, used := range s.Features {
		if used == 0 {
			continue
		}
		c.Features[f]++
		for k, n := range s.Effective {
			if n > 0 {
				c.Together[f][k]++
			}
		}
	}
}

// Holes names what no run has shown: features and kinds of fault that were never seen, and of the others those that never met.
func (c *Coverage) Holes() (holes []string) {
	for f, n := range c.Features {
		if n == 0 {
			holes = append(holes, "never used: "+run.Feature(f).String())
		}
	}
	for k, n := range c.Kinds {
		if n == 0 {
			holes = append(holes, "never with an effect: "+schedule.Kind(k).String())
		}
	}
	for f := range c.Together {
		if alone := c.neverWith(run.Feature(f)); len(alone) > 0 {
			holes = append(holes, "never together: "+run.Feature(f).String()+" and "+strings.Join(alone, ", "))
		}
	}
	return holes
}

func (c *Coverage) neverWith(f run.Feature) (kinds []string) {
	for k, n := range c.Together[f] {
		if n == 0 && c.Features[f] > 0 && c.Kinds[k] > 0 {
			kinds = append(kinds, schedule.Kind(k).String())
		}
	}
	return kinds
}

// Print writes the matrix as a table, kinds of fault down and features across, and then its holes.
func (c *Coverage) Print(w io.Writer) {
	t := table.NewLeft(w)
	head := []any{"", "runs"}
	for f := range run.NumFeatures {
		head = append(head, letter(f))
	}
	_ = t.Append(head...)
	for k := range schedule.NumKinds {
		row := []any{k.String(), brief(c.Kinds[k])}
		for f := range run.NumFeatures {
			row = append(row, brief(c.Together[f][k]))
		}
		_ = t.Append(row...)
	}
	_ = t.Render()
	for f := range run.NumFeatures {
		fmt.Fprintf(w, "%s: %s (%d)\n", letter(f), f, c.Features[f])
	}
	for _, hole := range c.Holes() {
		table.Paragraph(w, "", hole)
	}
}

// letter stands for a feature at the head of a column: a to z, then aa and so on.
func letter(f run.Feature) string {
	last := string(rune('a' + f%26))
	if f < 26 {
		return last
	}
	return letter(f/26-1) + last
}

// brief is a count in at most four letters; nothing is a dot.
func brief(n uint64) string {
	switch {
	case n == 0:
		return "."
	case n < 10_000:
		return fmt.Sprint(n)
	case n < 10_000_000:
		return fmt.Sprintf("%dk", n/1000)
	}
	return fmt.Sprintf("%dM", n/1_000_000)
}

// CoverageJSON is the matrix for machines.
type CoverageJSON struct {
	Features map[string]uint64            `json:"features"`
	Faults   map[string]uint64            `json:"faults"`
	Together map[string]map[string]uint64 `json:"together"`
	Holes    []string                     `json:"holes"`
}

// JSON is the matrix by names; what is zero is left out.
func (c *Coverage) JSON() *CoverageJSON {
	j := &CoverageJSON{Features: map[string]uint64{}, Faults: map[string]uint64{}, Together: map[string]map[string]uint64{}, Holes: c.Holes()}
	for k, n := range c.Kinds {
		j.Faults[schedule.Kind(k).String()] = n
	}
	for f, n := range c.Features {
		j.Features[run.Feature(f).String()] = n
		row := map[string]uint64{}
		for k, n := range c.Together[f] {
			if n > 0 {
				row[schedule.Kind(k).String()] = n
			}
		}
		j.Together[run.Feature(f).String()] = row
	}
	return j
}
