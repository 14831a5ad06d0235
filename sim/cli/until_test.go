package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/halt"
	"github.com/lockstep/lockstep/sim/trace"
)

const lostWriteFile = "../../examples/lost-write.txt"

// stopAt returns the exit code, the trace and the last line of replay --json --until.
func stopAt(t *testing.T, file, moment string, more ...string) (int, []sim.Entry, stopped) {
	t.Helper()
	code, out, stderr := call(append([]string{"replay", file, "--json", "--until", moment}, more...)...)
	lines := strings.Split(strings.TrimSpace(out), "\n")
	var end stopped
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &end); err != nil {
		t.Fatalf("%v: %s", err, stderr)
	}
	entries := make([]sim.Entry, len(lines)-1)
	for i := range entries {
		if err := json.Unmarshal([]byte(lines[i]), &entries[i]); err != nil {
			t.Fatal(err)
		}
	}
	return code, entries, end
}

func TestUntilAnEventShowsTwoLeadersAndEndsTheTraceThere(t *testing.T) {
	code, entries, end := stopAt(t, lostWriteFile, "on=became-leader@n2")
	if code != exitOK || end.Verdict != "stopped" || entries[len(entries)-1].T != end.State.T {
		t.Fatalf("exit code %d: %+v", code, end)
	}
	old, next := end.State.Nodes[0].Replicas[0], end.State.Nodes[1].Replicas[0]
	if old.Role != "leader" || old.LeaderEpoch != 0 || old.LogEndOffset <= old.HighWatermark ||
		next.Role != "leader" || next.LeaderEpoch != 1 || !slices.Equal(next.ISR, []int32{2, 3}) {
		t.Errorf("n1 has %+v, and n2 has %+v", old, next)
	}
	// The time that the trace prints for the event includes the event.
	_, again, byTime := stopAt(t, lostWriteFile, trace.Clock(end.State.T))
	if !slices.Equal(entries, again[:min(len(entries), len(again))]) ||
		byTime.State.Nodes[1].Replicas[0].Role != "leader" {
		t.Errorf("by its time: %+v", byTime.State)
	}
	_, _, before := stopAt(t, lostWriteFile, trace.Clock(end.State.T-1000))
	if r := before.State.Nodes[1].Replicas[0]; r.Role == "leader" {
		t.Errorf("a microsecond earlier: %+v", r)
	}
}

func TestUntilCountsEventsAndWritesTheDisksOfThatMoment(t *testing.T) {
	dir := t.TempDir()
	_, _, second := stopAt(t, lostWriteFile, "on=written@leader:orders/0 nth=2 at=3s")
	_, _, third := stopAt(t, lostWriteFile, "written@leader:orders/0 nth=3 at=3s", "--disks", dir)
	end := third.State.Nodes[0].Replicas[0].LogEndOffset
	if before := second.State.Nodes[0].Replicas[0].LogEndOffset; end <= before || len(third.Disks) != 3 {
		t.Fatalf("the log ends at %d, then at %d; disks %v", before, end, third.Disks)
	}
	segment, err := os.ReadFile(filepath.Join(dir, "n1", "orders-0", "00000000000000000000.log"))
	if err != nil {
		t.Fatal(err)
	}
	var next int64
	for len(segment) > 0 {
		size := 12 + int(segment[10])<<8 + int(segment[11])
		next, segment = record.Batch(segment[:size]).NextOffset(), segment[size:]
	}
	if next != end {
		t.Errorf("the segment ends at %d, and the log at %d", next, end)
	}
	if code, _, stderr := call("replay", lostWriteFile, "--until", "1s", "--disks", dir); code != exitUsage ||
		!strings.Contains(stderr, "is not empty") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
	code, _, stderr := call("replay", lostWriteFile, "--until", "1s", "--node", "9")
	if code != exitUsage || !strings.Contains(stderr, "no node 9") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

func TestUntilShowsProducersAndGroups(t *testing.T) {
	const text = `seed 1
for 3s
topic name=t0 partitions=2 rf=3 min.isr=2
producer acks=-1 idempotent=true interval=100ms
offsets partitions=1 rf=3 min.isr=2
group members=2 session=3s rebalance=1s commit=100ms
`
	file := filepath.Join(t.TempDir(), "groups.txt")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	_, _, end := stopAt(t, file, "high-watermark at=2s", "--quiet")
	var hasProducer, hasOwner bool
	for _, n := range end.State.Nodes {
		for _, r := range n.Replicas {
			hasProducer = hasProducer || slices.ContainsFunc(r.Producers, func(p halt.Producer) bool {
				return p.LastSequence >= 0 && p.LastOffset < r.LogEndOffset
			})
		}
		for _, g := range n.Groups {
			hasOwner = hasOwner || g.Epoch > 0 && slices.ContainsFunc(g.Members, func(m halt.Member) bool {
				return len(m.Assigned) > 0 && strings.HasPrefix(m.Assigned[0], "t")
			})
		}
	}
	if !hasProducer || !hasOwner {
		t.Errorf("producer %v, owner %v: %+v", hasProducer, hasOwner, end.State)
	}
}

func TestUntilReportsAViolationAndAMomentThatNeverComes(t *testing.T) {
	if code, _, end := stopAt(t, lostWriteFile, "violation"); code != 1 || end.State == nil {
		t.Errorf("exit code %d: %+v", code, end)
	}
	if code, _, end := stopAt(t, lostWriteFile, "truncated@n1 nth=9"); code != 1 || end.State != nil ||
		!strings.Contains(end.Missed, "after 1 of 9 events") {
		t.Errorf("exit code %d: %+v", code, end)
	}
	if code, out, _ := call("replay", "--seed", "5", "--length", "1s", "--quiet", "--until", "9h"); code != 3 {
		t.Errorf("exit code %d: %s", code, out)
	}
	for _, moment := range []string{"", "-1s", "4.2", "elected", "truncated@n9", "truncated nth=0",
		"nth=2", "truncated for=1s", "1s truncated"} {
		if code, _, _ := call("replay", lostWriteFile, "--until", moment); code != exitUsage {
			t.Errorf("--until %q: exit code %d", moment, code)
		}
	}
}

func TestUntilShowsTheRoleAndTheImpairmentsOfAReplica(t *testing.T) {
	const cluster = `seed 1
for 10s
cluster brokers=3 voters=3 combined=false lag=2s
property broker.fast.failover.enable=true
property leader.cut.off.handover.enable=true
property log.dir.hang.timeout.ms=1000
property log.scrub.bytes.per.second=67108864
property log.scrub.interval.ms=1000
topic name=t0 partitions=1 rf=3 min.isr=2 replicas=1,2,3
producer acks=-1 interval=100ms
fault at=1s for=8s kind=`
	for _, c := range []struct{ fault, moment, want string }{
		{"full-disk target=n1", "4s", "leader,disk-full"},
		{"corrupt-segment target=n1", "hand-over-requested@n1", "leader,corrupt-log"},
		{"bridge size=1 target=controller", "broker-impaired@n1", "follower,cut-off"},
		{"frozen-disk target=n1", "4s", "leader,disk-hanging,demoted,stale-metadata"},
		{"failing-disk target=n1", "replica-offline@n1", "offline"},
	} {
		t.Run(c.fault, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "schedule.txt")
			if err := os.WriteFile(file, []byte(cluster+c.fault+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			_, _, end := stopAt(t, file, c.moment, "--quiet")
			if end.State == nil {
				t.Fatal(end.Missed)
			}
			r := end.State.Nodes[0].Replicas[0]
			if got := append([]string{r.Role}, r.Impairments...); strings.Join(got, ",") != c.want {
				t.Errorf("the JSON has %v, want %s", got, c.want)
			}
			_, text, _ := call("replay", file, "--quiet", "--until", c.moment)
			if !strings.Contains(text, " "+c.want+" ") {
				t.Errorf("the text lacks %s:\n%s", c.want, text)
			}
		})
	}
}
