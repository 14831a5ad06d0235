package cli

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/flagtest"
	"github.com/lockstep/lockstep/sim"
)

func TestNoFlagSilentlyDropsAValue(t *testing.T) {
	p := flagtest.Program{
		Run: func(args []string, stdout, stderr io.Writer) int {
			return (&program{out: stdout, err: stderr, ctx: context.Background()}).main(args)
		},
		Samples: slices.Concat(strings.Split(sim.ExtraKinds(), ",")[:2], []string{
			"true", "false", "2", "3", "1s", "2s", "kafka", "lockstepd", "most-complete",
			"acks-0", "acks-1",
		}),
		Warns: []string{"port", "attached"},
	}
	for _, command := range everyCommand() {
		if !slices.Equal(command, []string{"experiment"}) { // only its names have flags
			p.Check(t, exitUsage, command...)
		}
	}
}

func TestRepeatedListDrawsTheScheduleOfOneList(t *testing.T) {
	const replay = "replay --seed 5 --schedule "
	_, want, _ := call(strings.Fields(replay + "--strict acks-0,acks-1")...)
	code, got, stderr := call(strings.Fields(replay + "--strict acks-0 --strict acks-1")...)
	if code != exitOK || got != want || !strings.Contains(got, "acks-0,acks-1") {
		t.Errorf("exit code %d: %s%s\nwant\n%s", code, stderr, got, want)
	}
}
