package stale

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
)

// past has a content of each name for each microsecond. A dash is a missing file.
func past(lines ...string) *Past {
	p := &Past{}
	for _, line := range lines {
		words := strings.Fields(line)
		f := file{Change: Change{Name: words[0], Path: words[0]}}
		for i, word := range words[1:] {
			if p.now, f.Content = scheduler.Instant(1000*i), nil; word != "-" {
				f.Content = []byte(word)
			}
			if i == 0 || word != words[i] {
				f.versions = append(f.versions, simdisk.Version{Since: p.now, Content: f.Content})
			}
		}
		p.files = append(p.files, f)
	}
	return p
}

func TestChangesOfEachDamage(t *testing.T) {
	p := past("a 0 1 2 3 4", "b/ . . . - -", "b/x 0 1 - - -", "c 0 - 2 - -", "d 0 1 2 3 4")
	for x, want := range map[Damage]string{
		{schedule.Returned, "c", 0}:                  "c=2",
		{schedule.Returned, "c", 1}:                  "c=0",
		{schedule.Returned, "b/", 0}:                 "b/=. b/x=1",
		{schedule.Returned, "a", 0}:                  "",
		{schedule.Returned, "unknown", 0}:            "",
		{schedule.Copied, "c", 3}:                    "a=1 b/=. b/x=1",
		{schedule.CopiedBackwards, "b/x", 4}:         "c=0 d=0",
		{schedule.Copied, schedule.AllFiles, 4}:      "a=0 b/=.",
		{schedule.CopiedTwice, schedule.AllFiles, 4}: "b/=. b/x=0 c=0",
		{schedule.CopiedTwice, schedule.AllFiles, 0}: "",
	} {
		var got []string
		for _, c := range p.Changes(x) {
			got = append(got, fmt.Sprintf("%s=%s", c.Name, c.Content))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%v changes %q, want %q", x, got, want)
		}
	}
}
