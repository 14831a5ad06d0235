package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// produce sends some records to partition 0 of the topic.
func (m *moving) produce(values ...string) {
	m.t.Helper()
	for _, value := range values {
		r := &kgo.Record{Topic: topic, Value: []byte(value)}
		m.must(m.client.ProduceSync(deadline(m.t), r).FirstErr())
	}
}

func expectOffsets(t *testing.T, seeds []string, want ...string) {
	t.Helper()
	var got []string
	for _, r := range readTopic(t, seeds, topic) {
		got = append(got, fmt.Sprintf("%d:%s", r.Offset, r.Value))
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the topic has %v, want %v", got, want)
	}
}

// The source is reset to a snapshot of its disk. The steps make the state that it loses.
func TestStandbyKeepsACutThatTheSourceContradicts(t *testing.T) {
	t.Parallel()
	restart := func(p *proc) { p.terminate(); startAll([]*proc{p}) }
	for reason, step := range map[string]func(*proc, *moving){
		"another batch at offset 2": func(*proc, *moving) {}, // it uses a leader epoch again
		"its leader epoch is":       func(p *proc, _ *moving) { restart(p); restart(p); restart(p) },
		"topic later: the source has lost it": func(_ *proc, m *moving) {
			for i := range 20 { // so the metadata log is longer than after the reset
				m.expect(fmt.Sprint("kafka-topics.sh --create --topic later", i), exitOK)
			}
			m.expect("kafka-topics.sh --create --topic later", exitOK)
		},
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			testResetSource(t, reason, step)
		})
	}
}

func testResetSource(t *testing.T, reason string, step func(*proc, *moving)) {
	source := newCluster(t, 1, "")[0]
	seeds := []string{source.addr()}
	m := newMoving(t, seeds)
	createTopic(t, m.client, 1, 1, "1")
	m.produce("a")
	source.terminate()
	earlier := filepath.Join(t.TempDir(), "earlier")
	mustSucceed(t, os.CopyFS(earlier, os.DirFS(source.data())))
	startAll([]*proc{source})
	step(source, m)
	saved, resumed := []string{"0:a"}, []string{"0:a"}
	if !strings.HasPrefix(reason, "topic") {
		m.produce("b", "c")
		saved, resumed = append(saved, "1:b", "2:c"), append(resumed, "1:x", "2:y", "3:z")
	}
	saving, resuming := newStandby(t, 1, "").follow(seeds), newStandby(t, 1, "").follow(seeds)

	source.kill()
	saving.nodes[0].kill()
	eventually(t, "a follower misses the source", func() bool {
		return resuming.status().Nodes[0].Failure != ""
	})
	// A follower that sees the source before it has the new records gives another reason.
	resuming.nodes[0].signal(syscall.SIGSTOP)
	mustSucceed(t, os.RemoveAll(source.data()))
	mustSucceed(t, os.Rename(earlier, source.data()))
	startAll([]*proc{source})
	if len(resumed) > 1 {
		newMoving(t, seeds).produce("x", "y", "z")
	}
	resuming.nodes[0].signal(syscall.SIGCONT)
	saving.nodes[0].start()
	for _, s := range []*standbySite{saving, resuming} {
		s.nodes[0].awaitLog("stopped following, to keep the last cut")
		awaitMetric(t, s.nodes[0], "lockstep_standby_conflict", "1")
		s.expect(s.nodes[0], "status", exitFailed, reason)
	}
	expectOffsets(t, saving.promote(saving.nodes), saved...)
	resuming.expect(resuming.nodes[0], "resume", exitOK, "has dropped")
	expectOffsets(t, resuming.promote(resuming.nodes, "--planned"), resumed...)
}

// A container's node does that when it has lost its volume.
func TestStandbySurvivesASourceThatReturnsEmpty(t *testing.T) {
	t.Parallel()
	source := newCluster(t, 1, oneNodeTxn)[0]
	m := newMoving(t, []string{source.addr()})
	createTopic(t, m.client, 1, 1, "1")
	m.produce("a")
	m.expect("kafka-topics.sh --create --topic unused", exitOK)
	offsets := kadm.Offsets{}
	offsets.AddOffset(topic, 0, 1, -1)
	mustSucceed(t, m.admin.CommitAllOffsets(deadline(t), groupID, offsets))
	s := newStandby(t, 1, "").follow(m.seeds)
	m.expect("kafka-topics.sh --delete --topic unused", exitOK)
	eventually(t, "the standby repeats a deletion", func() bool {
		left, _ := filepath.Glob(filepath.Join(s.nodes[0].data(), "unused-0*"))
		return left == nil
	})

	source.kill()
	mustSucceed(t, os.RemoveAll(source.data()))
	mustRun(t, source.dir, "format", "-c", "server.properties", "--cluster-id", s.status().Source)
	startAll([]*proc{source})
	s.nodes[0].awaitLog("the source has lost this internal topic")
	expectOffsets(t, s.promote(s.nodes), "0:a")
}

func TestOtherNodesKeepTheirCutIfTheLeadAndTheSourceReturnEmpty(t *testing.T) {
	t.Parallel()
	source := newCluster(t, 1, oneNodeTxn)[0]
	m := newMoving(t, []string{source.addr()})
	createTopic(t, m.client, 1, 1, "1")
	m.produce("a")
	m.expect("kafka-topics.sh --create --partitions 100 --topic wide", exitOK) // a long metadata log
	s := newStandby(t, 3, "").follow(m.seeds)
	lead, others, clusterID := s.nodes[0], s.nodes[1:], s.status().Source
	for _, p := range others {
		p.awaitLog("the standby can be promoted")
	}

	for _, p := range []*proc{lead, source} {
		p.kill()
		mustSucceed(t, os.RemoveAll(p.data()))
	}
	mustRun(t, source.dir, "format", "-c", "server.properties", "--cluster-id", clusterID)
	startAll([]*proc{source})
	lead.start()
	for _, p := range others {
		p.awaitLog("the source has lost it")
	}
	expectOffsets(t, s.promote(others, "--without", "1"), "0:a")
}

func TestOfflinePartitionHoldsBackOnlyTheCuts(t *testing.T) {
	t.Parallel()
	nodes := addBroker(t, newCluster(t, 1, quickElections), quickElections)
	m := newMoving(t, addrs(nodes[:1]))
	m.expect("kafka-topics.sh --create --replica-assignment 1 --topic "+topic, exitOK)
	m.expect("kafka-topics.sh --create --replica-assignment 2 --topic offline", exitOK)
	s := newStandby(t, 1, "").follow(m.seeds)
	m.produce("in the cut")
	s.awaitCut()
	follower := s.nodes[0]
	follower.terminate()
	nodes[1].terminate()
	m.produce("after the cut")
	follower.start()
	eventually(t, "the follower copies the other topic", func() bool {
		return metricOf(t, follower, "lockstep_standby_copied_bytes_total") != "0"
	})
	eventually(t, "the status names the partition", func() bool {
		return strings.Contains(s.status().Nodes[0].Failure, "offline-0")
	})

	m.expect("kafka-topics.sh --delete --topic "+topic, exitOK)
	for _, name := range []string{"next", "last"} { // so a cycle ends after the deletion
		m.expect("kafka-topics.sh --create --replica-assignment 1 --topic "+name, exitOK)
		eventually(t, "the follower copies topic "+name, func() bool {
			_, err := os.Stat(filepath.Join(follower.data(), name+"-0"))
			return err == nil
		})
	}
	expectOffsets(t, s.promote(s.nodes), "0:in the cut")
}

func TestDirectoryWithTheCutsStaysTheFirst(t *testing.T) {
	t.Parallel()
	m := newMoving(t, []string{single(t).addr()})
	s := newStandby(t, 1, "log.dirs=a,b").follow(m.seeds)
	s.nodes[0].terminate()
	for _, dirs := range []string{"b,a", "new,a,b"} {
		s.expect(s.nodes[0], "follow --bootstrap-server "+m.seeds[0]+" --set log.dirs="+dirs,
			exitFailed, "must stay the first")
	}
	s.expect(s.nodes[0], "promote --yes --set log.dirs=b,a", exitFailed, "must stay the first")
}

func TestPromotionWarnsOfCorruptRecords(t *testing.T) {
	t.Parallel()
	m := newMoving(t, []string{single(t).addr()})
	createTopic(t, m.client, 1, 1, "1")
	m.produce("first", "second", "third")
	s := newStandby(t, 1, "log.scrub.interval.ms=1000").follow(m.seeds)
	follower := s.nodes[0]
	follower.terminate()
	segment := filepath.Join(follower.data(), topic+"-0", "00000000000000000000.log")
	write(t, segment, strings.Replace(read(t, segment), "second", "secund", 1))
	follower.start()
	follower.awaitLog("are corrupt on this node's disk")
	s.expect(follower, "status", exitFailed, "offsets 1 to 1 are corrupt")
	s.expect(follower, "promote", exitFailed, "offsets 1 to 1 are corrupt", "nothing was changed")
}

func TestStandbyReportsThatItWasOvertaken(t *testing.T) {
	t.Parallel()
	seeds := []string{single(t).addr()}
	m := newMoving(t, seeds)
	createTopic(t, m.client, 1, 1, "1")
	m.produce("a")
	s := newStandby(t, 1, "").follow(seeds)
	follower := s.nodes[0]
	if code := follower.terminate(); code != exitOK {
		t.Fatalf("the follower's exit code is %d", code)
	}
	s.expect(follower, "status --max-age 1ms", exitFailed, "is as of")
	if code, out := runCommand(t, follower.dir, ownConfig...); code == exitOK ||
		!strings.Contains(out, "standby promote") {
		t.Fatalf("a broker in the standby's directory has exit code %d: %s", code, out)
	}

	m.produce("b", "c", "d")
	below := kadm.Offsets{}
	below.AddOffset(topic, 0, 3, -1)
	_, err := m.admin.DeleteRecords(deadline(t), below)
	mustSucceed(t, err)
	follower.start()
	follower.awaitLog("has overtaken the standby: the source deleted offsets 1 to 2 of " + topic)
	awaitMetric(t, follower, "lockstep_standby_overtaken_offsets_total", "2")
	expectOffsets(t, s.promote(s.nodes, "--planned"), "3:d")
}
