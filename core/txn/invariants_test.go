package txn

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/invariant"
)

func TestAChangeThatNoRequestCausesBreaksAnInvariant(t *testing.T) {
	was := &transaction{id: "id", producer: Producer{7, 3}, nextID: -1, state: Ongoing,
		startedMs: 5}
	checkChange(was, was.ended(true, 2, -1, 9))
	for want, change := range map[string]func(*transaction){
		"CompleteCommit after Ongoing": func(is *transaction) { is.state = CompleteCommit },
		"{7 2} after {7 3}":            func(is *transaction) { is.producer.Epoch-- },
		"{8 0} after {7 3}":            func(is *transaction) { is.producer = Producer{8, 0} },
		"timeout restarts":             func(is *transaction) { is.startedMs++ },
	} {
		func() {
			defer func() {
				if v, _ := recover().(invariant.Violation); !strings.Contains(v.Text, want) {
					t.Errorf("got violation %q, want %q", v.Text, want)
				}
			}()
			is := *was
			change(&is)
			checkChange(was, &is)
		}()
	}
}

func TestARecordThatLosesAFieldBreaksAnInvariant(t *testing.T) {
	written := &transaction{id: "id", producer: Producer{7, 3}, previousID: 6, nextID: 8,
		state: PrepareCommit, version: 2}
	replay := func(version int16) *transaction {
		_, replayed, err := parse(written.record(version))
		if err != nil {
			t.Fatal(err)
		}
		return replayed
	}
	checkReplayed(written, replay(0), 0)
	checkReplayed(written, replay(2), 2)
	defer func() {
		if v, _ := recover().(invariant.Violation); !strings.Contains(v.Text, "replays as") {
			t.Errorf("got violation %q", v.Text)
		}
	}()
	checkReplayed(written, replay(0), 2)
}
