package verdict

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// rows does the first seeds of some troubles.
func rows(t *testing.T, seeds int, q Question, troubles ...Trouble) map[Trouble]Row {
	t.Helper()
	p := NewPlan(read(t, q), seeds)
	world := virtual.New(0)
	for _, j := range p.Next() {
		if slices.Contains(troubles, j.trouble) {
			p.Add(j, Play(p.Schedule(j), run.RunOptions{World: world}))
		}
	}
	all := map[Trouble]Row{}
	r := p.Report()
	for _, row := range r.Rows {
		if row.Runs > 0 {
			all[row.Trouble] = row
		}
	}
	for _, f := range r.Failures {
		t.Errorf("%s: %s\n%s", f.Trouble, f.Reason, f.Link)
	}
	return all
}

// topic is a question about three brokers in three racks, and a topic with such settings.
func topic(settings ...string) Question {
	q := Question{Racks: 3, Topic: map[string]string{}}
	for i := 0; i < len(settings); i += 2 {
		q.Topic[settings[i]] = settings[i+1]
	}
	return q
}

func isUntilBack(d *Down) bool { return d.UntilBack.Seen == d.UntilBack.Of }

func TestOneReplicaIsDownUntilItIsBack(t *testing.T) {
	for trouble, row := range rows(t, 1, topic(), Process, Host, Disk, Rack, Power) {
		if !isUntilBack(row.Writes) || !isUntilBack(row.Reads) {
			t.Errorf("%s: %+v", trouble, row)
		}
		if isLost := row.Loss.Seen > 0; isLost != (trouble != Process) || row.Loss.All != (trouble == Disk) {
			t.Errorf("%s: lost %+v", trouble, row.Loss)
		}
	}
}

// A wrong min.insync.replicas would show: two of two replicas are needed, and one is away.
func TestMinInsyncReplicasDecidesWhetherWritesWait(t *testing.T) {
	for isr, waits := range map[string]bool{"1": false, "2": true} {
		row := rows(t, 2, topic("replication.factor", "2", "min.insync.replicas", isr), Host)[Host]
		if isUntilBack(row.Writes) != waits || isUntilBack(row.Reads) || row.Loss.Seen > 0 {
			t.Errorf("min.insync.replicas %s: %+v", isr, row)
		}
	}
}

func TestOnlyAFlushSurvivesTheLossOfAllPower(t *testing.T) {
	q := topic("replication.factor", "3", "min.insync.replicas", "2")
	if row := rows(t, 1, q, Power)[Power]; row.Loss.Seen != 1 {
		t.Errorf("without: %+v", row.Loss)
	}
	for key, value := range map[string]string{"flush.messages": "1", "flush.ms": "1000"} {
		q := topic("replication.factor", "3", "min.insync.replicas", "2", key, value)
		row := rows(t, 3, q, Power)[Power]
		if isLost := row.Loss.Seen > 0; isLost != (key == "flush.ms") || row.Loss.Time > 1.5 {
			t.Errorf("%s=%s: %+v", key, value, row.Loss)
		}
	}
}

func TestAcksOneLosesTheLastRecords(t *testing.T) {
	q := topic("replication.factor", "3", "flush.messages", "1")
	q.Acks = "1"
	p, world := NewPlan(read(t, q), 100), virtual.New(0)
	for _, j := range p.Next() { // most runs lose nothing: followers fetch during the leader's fsync
		if j.trouble != Process {
			continue
		}
		out := Play(p.Schedule(j), run.RunOptions{World: world})
		if p.Add(j, out); out.Lost > 0 {
			break
		}
	}
	rows := p.Report().Rows
	row := rows[slices.IndexFunc(rows, func(r Row) bool { return r.Trouble == Process })]
	if row.Loss.Seen == 0 || row.Loss.Most > 20 {
		t.Errorf("%+v", row.Loss)
	}
}

func TestOneReplicaOfTheOffsetsStopsGroups(t *testing.T) {
	for rf, waits := range map[string]bool{"1": true, "3": false} {
		q := topic("replication.factor", "3", "min.insync.replicas", "2")
		q.Files = files("node.id=1\noffsets.topic.replication.factor=" + rf)
		row := rows(t, 1, q, Offsets)[Offsets]
		if isUntilBack(row.Writes) != waits || (row.Loss.Time > 1) != waits || row.Reads != nil {
			t.Errorf("%s replicas: %+v %+v", rf, row.Writes, row.Loss)
		}
	}
}

func TestTransactionsWaitForTheirCoordinator(t *testing.T) {
	q := topic("replication.factor", "3", "min.insync.replicas", "2")
	q.Files = files("node.id=1\ntransaction.state.log.replication.factor=1", "transactional.id=${ID}")
	if row := rows(t, 1, q, State)[State]; !isUntilBack(row.Writes) {
		t.Errorf("%+v", row.Writes)
	}
}

func TestLinksShowWhatTheNumbersSay(t *testing.T) {
	row := rows(t, 3, topic(), Host)[Host]
	for _, link := range []string{row.Writes.Link, row.Loss.Link} {
		s, err := schedule.ParseLink(link)
		if err != nil {
			t.Fatal(err)
		}
		o := Play(s, run.RunOptions{})
		if o.Digest != s.Expected.Digest {
			t.Errorf("digest %s, not %s", o.Digest, s.Expected.Digest)
		}
		if link == row.Loss.Link && o.Lost != row.Loss.Most {
			t.Errorf("lost %d, not %d", o.Lost, row.Loss.Most)
		}
		if link == row.Writes.Link && float64(o.Writes.For.Milliseconds())/1000 != row.Writes.Median {
			t.Errorf("down %s, not %.3f s", o.Writes.For, row.Writes.Median)
		}
	}
}
