package triage

import (
	"bytes"
	"io"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

func TestEqualRunsDoNotPart(t *testing.T) {
	s := schedule.DrawFor(5, time.Second)
	partings, err := DiffTraces(Traced(s, nil), Traced(s.Clone(), nil), 5)
	if err != nil || len(partings) != 0 {
		t.Errorf("%v, %v", partings, err)
	}
}

func TestRunsPartAtTheFaultThatOneHas(t *testing.T) {
	a := schedule.DrawFor(5, 3*time.Second)
	a.Faults = nil
	b := a.Clone()
	b.Faults = []schedule.Fault{{Label: "kill/0", Kind: schedule.Kill, At: time.Second, For: time.Second, Target: "n1"}}
	partings, err := DiffTraces(Traced(a, nil), Traced(b, nil), 5)
	if err != nil || len(partings) < 2 {
		t.Fatalf("%d partings, %v", len(partings), err)
	}
	if p := partings[0]; p.Node != allNodes || len(p.Before) != 5 || p.B[0].Fault != "kill/0" {
		t.Errorf("%+v", p)
	}
	for _, p := range partings[1:] {
		if p.Node == 1 && p.B[0].Kind != "killed" {
			t.Errorf("n1 parts at %s", &p.B[0])
		}
	}
	if lines := DiffSchedules(a, b); len(lines) != 1 || lines[0][0] != '+' {
		t.Errorf("%q", lines)
	}
}

func TestTraceFilePartsWhereALineWasChanged(t *testing.T) {
	var b bytes.Buffer
	run.Run(schedule.DrawFor(5, time.Second), run.RunOptions{Trace: trace.NewJSONTracer(&b)})
	lines := bytes.SplitAfter(b.Bytes(), []byte("\n"))
	at := len(lines) / 2
	for !bytes.Contains(lines[at], []byte(`"len":1`)) || !bytes.Contains(lines[at], []byte("appended")) {
		at++
	}
	lines[at] = bytes.Replace(lines[at], []byte(`"len":`), []byte(`"len":9`), 1)
	changed := bytes.Join(lines, nil)
	read := func(text []byte) Replayable {
		return Recorded(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil })
	}
	partings, err := DiffTraces(read(b.Bytes()), read(changed), 3)
	if err != nil || len(partings) != 2 || partings[0].Common != at {
		t.Errorf("%v, %+v", err, partings)
	}
}
