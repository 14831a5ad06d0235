package status

import (
	"slices"
	"strings"
	"testing"
)

// keep sets the topic of the first partition, and its copies.
func (r *Report) keep(topic string, replicas, minISR int, isOwn bool) {
	p := r.partitions[0]
	p.topic, p.minISR, p.ownMinISR = topic, minISR, isOwn
	p.replicas, p.isr = p.replicas[:replicas], p.isr[:replicas]
}

func TestTooFewCopiesAreAProblemUnlessTheyAreChosen(t *testing.T) {
	const few, low = "topics-few-replicas", "topics-low-min-isr"
	const offsets, txns = "__consumer_offsets", "__transaction_state"
	for _, c := range []struct {
		topic            string
		replicas, minISR int
		isOwn            bool
		file, want       string
	}{
		{"t", 1, 1, false, "", "warning " + few},
		{"t", 1, 2, true, "", "warning " + few},
		{"t", 1, 1, true, "", "note " + few},
		{"t", 1, 1, false, "default.replication.factor=1", "note " + few},
		{"t", 1, 1, false, "default.replication.factor=3", "warning " + few},
		{"t", 1, 1, false, "offsets.topic.replication.factor=1", "warning " + few},
		{"t", 1, 1, false, "defaults.profile=kafka", "note " + few},
		{"t", 2, 2, false, "", "note " + few},
		{"t", 2, 1, true, "", "warning " + few},
		{"t", 2, 1, false, "min.insync.replicas=1", "note " + few},
		{"t", 3, 0, false, "", ""},
		{"t", 3, 1, false, "", "warning " + low},
		{"t", 3, 1, true, "", "note " + low},
		{"t", 3, 1, false, "min.insync.replicas=1", "note " + low},
		{offsets, 2, 2, false, "", "warning " + few},
		{offsets, 1, 1, false, "default.replication.factor=1", "warning " + few},
		{offsets, 1, 1, false, "offsets.topic.replication.factor=1", "note " + few},
		{txns, 3, 1, true, "", "warning " + low},
		{txns, 3, 1, true, "transaction.state.log.min.isr=1", "note " + low},
	} {
		r := healthy(3)
		r.keep(c.topic, c.replicas, c.minISR, c.isOwn)
		key, value, _ := strings.Cut(c.file, "=")
		r.choices = map[string]string{key: value}
		r.diagnose(90)
		got := ""
		for _, p := range slices.Concat(r.Problems, r.Notes) {
			got += string(p.Severity) + " " + p.Kind
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestOneReplicaIsNoProblemWithoutAThirdUsableBroker(t *testing.T) {
	r := healthy(3)
	r.keep("t", 1, 1, false)
	r.broker(3).Disks[0].IsCordoned = true
	if r.diagnose(90); len(r.Problems) > 0 {
		t.Errorf("%+v", r.Problems)
	}
}

func TestTheCommandSparesChosenTopicsAndIsNotWrapped(t *testing.T) {
	r := healthy(3)
	r.keep("t", 1, 1, false)
	chosen := *r.partitions[0]
	chosen.topic, chosen.ownMinISR = "u", true
	r.partitions, r.connectFlags = append(r.partitions, &chosen), "--bootstrap-server a:1"
	r.diagnose(90)
	const want = "lockstepd rebalance --bootstrap-server a:1 --replication-factor 3 --execute " +
		"--topic=t\n"
	if text := r.Text(60); !strings.Contains(text, want) {
		t.Error(text)
	}
}
