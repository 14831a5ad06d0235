package main

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kadm"
)

// The tests whose names start with TestProcedure follow docs/recovery.md.

func TestProcedureForOneDisk(t *testing.T) {
	s := newSite(t, 3)
	s.static(3)
	startAll(s.nodes)
	s.awaitRestartSafe()
	s.nodes[0].kill()
	for _, p := range s.nodes[1:] { // one of them leads, and the other asks it
		s.awaitHealth(p, "/healthz/restart-safe", http.StatusServiceUnavailable, "down or lagging: 1")
	}
	startAll(s.nodes[:1])
	w := s.fill(s.nodes)

	s.replaceDisk(s.nodes[0], "--join")
	startAll(s.nodes[:1])
	s.verify(w, 3)
	s.awaitRestartSafe()
}

// The disk is that of a partition's leader, which Apache Kafka's rule would elect again.
func TestProcedureForAnOutagePlusADisk(t *testing.T) {
	s := newSite(t, 3)
	s.static(3)
	startAll(s.nodes)
	w := s.fill(s.nodes)
	topics, err := kadm.NewClient(newClient(t, addrs(s.nodes))).ListTopics(deadline(t), topic)
	if err != nil || topics.Error() != nil {
		t.Fatal(err, topics.Error())
	}
	for _, p := range s.nodes {
		p.kill()
	}
	s.replaceDisk(s.nodes[topics[topic].Partitions[0].Leader-1], "--join")
	startAll(s.nodes)
	s.verify(w, 3)
}

func TestProcedureForALostMajorityOfDynamicVoters(t *testing.T) {
	s := newSite(t, 3)
	s.startDynamic()
	w, survivor := s.fill(s.nodes), s.nodes[0]
	wantText(t, s.recover(survivor, statusFailed).Error, "Stop the node first")
	survivor.kill()
	wantText(t, s.recover(survivor, statusRefused).Error, "quorum is alive")
	for _, p := range s.nodes[1:] {
		s.replaceDisk(p, "--join", "-t", s.id)
	}

	before := hashFiles(t, survivor.data(), "")
	segments := hashFiles(t, filepath.Join(survivor.data(), raft.MetadataDir), ".log")
	maps.DeleteFunc(segments, func(name string, _ [32]byte) bool {
		return strings.HasPrefix(name, "truncated/") // if the survivor once lost an election
	})
	plan := s.recover(survivor, statusUnconfirmed)
	_, text := runCommand(t, survivor.dir, "recover", "-c", "server.properties")
	wantText(t, text, "END OFFSET", s.controller(1), "What may be lost", "--confirm "+plan.Confirm)
	s.recover(survivor, statusRefused, "--confirm", "1:1:1")
	s.recover(survivor, statusUnconfirmed, "--confirm", plan.Confirm, "--dry-run")
	wantSameFiles(t, before, survivor.data(), "")
	wantText(t, s.recover(s.nodes[1], statusRefused).Error, "no copy of the metadata log")

	done := s.recover(survivor, statusRecovered, "--confirm", plan.Confirm)
	wantSameFiles(t, segments, filepath.Join(survivor.dir, done.Copy), ".log")
	if r := s.recover(s.nodes[1], statusUnconfirmed, "--from",
		filepath.Join(survivor.dir, done.Copy)); r.Survivors[1].EndOffset != plan.Survivors[0].EndOffset {
		t.Errorf("the copy as a survivor: %+v, want %+v", r.Survivors[1], plan.Survivors[0])
	}
	after := hashFiles(t, survivor.data(), "")
	s.recover(survivor, statusRecovered, "--confirm", plan.Confirm)
	wantSameFiles(t, after, survivor.data(), "")

	startAll(s.nodes)
	s.awaitVoters("123")
	s.verify(w, 3)
}

func TestProcedureForALostMajorityOfStaticVoters(t *testing.T) {
	s := newSite(t, 3)
	s.static(3)
	startAll(s.nodes)
	w := s.fill(s.nodes)
	s.nodes[0].kill()
	for _, p := range s.nodes[1:] {
		s.replaceDisk(p, "--join")
	}
	s.recoverConfirmed(s.nodes[0])
	startAll(s.nodes)
	s.verify(w, 3)
}

// The only controller loses its disk, and a broker has the last copy of the metadata.
func TestProcedureForALostMajorityTakesABrokersCopy(t *testing.T) {
	s := newSite(t, 2)
	s.static(1)
	startAll(s.nodes)
	w, controller, broker := s.fill(s.nodes), s.nodes[0], s.nodes[1]
	broker.kill()
	segments := hashFiles(t, filepath.Join(broker.data(), raft.MetadataDir), ".log")

	s.replaceDisk(controller) // by mistake as a new cluster
	startAll(s.nodes[:1])
	broker.start()
	broker.awaitLog("the leader lacks metadata that this node holds as committed")
	if code := broker.awaitExit(); code != exitFailed {
		t.Errorf("exit code %d", code)
	}
	wantSameFiles(t, segments, filepath.Join(broker.data(), raft.MetadataDir), ".log")

	controller.kill()
	r := s.recover(controller, statusUnconfirmed, "--from", broker.data())
	wantText(t, strings.Join(r.MayBeLost, " "), "committed records of another history",
		"move __cluster_metadata-0 and metadata-committed-offset out of the log directory of node ")
	if !r.Survivors[1].Chosen {
		t.Errorf("the empty log was chosen: %+v", r.Survivors)
	}
	wantText(t, s.recover(controller, statusUnconfirmed).MayBeLost[0], "chosen log has none", "--from")

	s.replaceDisk(controller, "--join")
	if r := s.recoverConfirmed(controller, "--from", broker.data()); !r.Survivors[1].Chosen {
		t.Errorf("the broker's copy was not chosen: %+v", r.Survivors)
	}
	startAll(s.nodes)
	s.verify(w, 2)
}

func TestRecoverDoesNotPreferACopyThatMissedADeletion(t *testing.T) {
	s := newSite(t, 1)
	s.static(1)
	p := s.nodes[0]
	s.runWith(t, createTopicLine+"old", createTopicLine+"deleted")
	snapshot, other := filepath.Join(p.dir, "snapshot"), filepath.Join(p.dir, "other")
	mustSucceed(t, os.CopyFS(snapshot, os.DirFS(p.data())))
	s.runWith(t, createTopicLine+"long --partitions 30", "kafka-topics.sh --delete --topic long")
	mustSucceed(t, errors.Join(os.Rename(p.data(), other), os.Rename(snapshot, p.data())))
	s.runWith(t, "kafka-topics.sh --delete --topic deleted")
	s.runWith(t) // for a later epoch
	if r := s.recover(p, statusUnconfirmed, "--from", other); !r.Survivors[0].Chosen {
		t.Errorf("the deleted topic would return: %+v", r)
	}
}

const createTopicLine = "kafka-topics.sh --create --topic "

// runWith starts a single node, runs some tools, and stops it.
func (s *site) runWith(t *testing.T, lines ...string) {
	startAll(s.nodes)
	for _, line := range lines {
		(&moving{t: t, seeds: addrs(s.nodes)}).expect(line, exitOK)
	}
	s.nodes[0].terminate()
}

// A node continues from a snapshot of its disk, so two logs with one origin have diverged.
func TestRecoverComparesDivergedCopies(t *testing.T) {
	s := newSite(t, 1)
	s.static(1)
	p := s.nodes[0]
	runWith := func(lines ...string) { s.runWith(t, lines...) }
	const create = createTopicLine
	runWith(create+"old", create+"deleted")
	snapshot, other := filepath.Join(p.dir, "snapshot"), filepath.Join(p.dir, "other")
	if err := os.CopyFS(snapshot, os.DirFS(p.data())); err != nil {
		t.Fatal(err)
	}
	runWith(create + "new --config retention.ms=5")
	err := errors.Join(os.Rename(p.data(), other), os.CopyFS(p.data(), os.DirFS(snapshot)))
	if err != nil {
		t.Fatal(err)
	}
	runWith()
	runWith() // for a later epoch
	if r := s.recover(p, statusUnconfirmed, "--from", other); !r.Survivors[1].Chosen || r.Lost != nil {
		t.Errorf("the other copy has more: %+v", r)
	}

	runWith("kafka-topics.sh --delete --topic deleted")
	if r := s.recover(p, statusUnconfirmed, "--from", other); !r.Survivors[0].Chosen {
		t.Errorf("the other copy would undo a deletion: %+v", r)
	}

	runWith(create + "own")
	r := s.recover(p, statusUnconfirmed, "--from", other, "--from", snapshot)
	if !r.Survivors[0].Chosen || len(r.Lost) != 1 || len(r.Lost[0].Items) != 2 {
		t.Errorf("each copy has a topic of its own: %+v", r)
	}
	wantText(t, r.text(), "diverged", "- topic new (id ", "- config retention.ms=5 of topic new")
}

func TestProcedureForChangedAddresses(t *testing.T) {
	s := newSite(t, 3)
	s.startDynamic()
	w, old := s.fill(s.nodes), s.controller(0)
	s.nodes[0].kill()
	admin := kadm.NewClient(newClient(t, addrs(s.nodes[1:])))
	eventually(t, "a topic that node 1 does not know", func() bool {
		_, _ = admin.CreateTopic(deadline(t), 1, 1, nil, "later") // the list shows whether it worked
		topics, err := admin.ListTopics(deadline(t))
		return err == nil && topics.Has("later")
	})
	s.nodes[1].kill()
	s.nodes[2].kill()
	s.controllers = freePorts(t, 3)
	s.dynamic()
	wantText(t, mustRun(t, s.nodes[0].dir, "check", "server.properties"), old, "recover --voters")
	for _, p := range s.nodes {
		p.start()
	}
	s.nodes[0].awaitLog("the metadata log has this controller at " + old)
	for _, p := range s.nodes {
		s.awaitHealth(p, "/readyz", http.StatusServiceUnavailable, "recover --voters")
	}

	s.nodes[0].terminate()
	r := s.recover(s.nodes[0], statusRefused, "--voters", s.voters(3))
	wantText(t, r.Error, "more complete metadata log")
	s.nodes[0].start()
	best := s.nodes[slices.MaxFunc(r.Survivors, func(a, b survivorReport) int {
		return int(a.EndOffset - b.EndOffset)
	}).Node-1]
	best.terminate()
	s.recoverConfirmed(best, "--voters", s.voters(3))
	best.start()
	for _, p := range s.nodes {
		p.awaitReady()
	}
	s.awaitVoters("123")
	s.verify(w, 3)
	s.nodes[0].awaitLog("metadata log was copied to")
	if topics, err := admin.ListTopics(deadline(t)); err != nil || !topics.Has("later") {
		t.Errorf("topics %v, %v", topics.Names(), err)
	}
}

// The cluster's id was derived from the voter list, which growing changes.
func TestProcedureForGrowingFromOneNode(t *testing.T) {
	s := newSite(t, 3)
	s.static(1)
	startAll(s.nodes[:1])
	w := s.fill(s.nodes[:1])
	s.nodes[0].terminate()
	s.static(3)
	for _, p := range s.nodes { // without format, the new nodes derive another id
		p.start()
	}
	body := s.awaitHealth(s.nodes[0], "/readyz", http.StatusServiceUnavailable,
		"format --join --cluster-id")
	id := regexp.MustCompile(`the cluster id there is not ([\w-]+)`).FindStringSubmatch(body)[1]

	for _, p := range s.nodes[1:] {
		s.replaceDisk(p, "--join", "--cluster-id", id)
	}
	startAll(s.nodes[1:])
	s.nodes[0].awaitReady()
	s.verify(w, 1)
	s.awaitRestartSafe()
}

// Scripts format with --ignore-formatted, and with the first day's arguments.
func TestTwoReplacedDisksWaitForTheSurvivor(t *testing.T) {
	s := newSite(t, 3)
	initial := s.startDynamic()
	w := s.fill(s.nodes)
	s.nodes[0].kill()
	for _, p := range s.nodes[1:] {
		s.replaceDisk(p, "--ignore-formatted", "-t", s.id, "-I", initial)
	}
	s.nodes[1].start()
	s.nodes[2].start()
	s.nodes[1].awaitLog(fmt.Sprintf("Waiting for 1@%s: no response. This controller's disk is new",
		s.controller(0)))
	startAll(s.nodes[:1])
	s.nodes[1].awaitReady()
	s.nodes[2].awaitReady()
	s.verify(w, 3)
}

func TestReplacedStandaloneControllerFindsItsGrownCluster(t *testing.T) {
	s := newSite(t, 3)
	s.dynamic()
	standalone := []string{"--ignore-formatted", "--standalone", "-t", s.id}
	s.format(s.nodes[0], standalone...)
	s.format(s.nodes[1], "--join", "-t", s.id)
	s.format(s.nodes[2], "--join", "-t", s.id)
	startAll(s.nodes)
	s.awaitVoters("123")
	w := s.fill(s.nodes)
	s.replaceDisk(s.nodes[0], standalone...)
	startAll(s.nodes[:1])
	s.verify(w, 3)
}

// asContainers has the nodes take their files' keys, and the given ones, as variables.
func (s *site) asContainers(variables ...string) {
	for _, p := range s.nodes {
		text, err := os.ReadFile(filepath.Join(p.dir, "server.properties"))
		if err != nil {
			s.t.Fatal(err)
		}
		p.args = append([]string{"container", "LOG_FORMAT=text", "KAFKA_LOG_DIRS=lockstep-data"},
			variables...)
		for _, line := range strings.Fields(string(text)) {
			key, value, _ := strings.Cut(line, "=")
			p.args = append(p.args, "KAFKA_"+strings.ToUpper(strings.ReplaceAll(key, ".", "_"))+"="+value)
		}
	}
}

func TestContainersGrowAndRecoverByVariables(t *testing.T) {
	s := newSite(t, 3)
	s.static(1)
	s.asContainers()
	startAll(s.nodes[:1])
	s.nodes[0].terminate()
	s.static(3)
	s.asContainers()
	startAll(s.nodes)
	w := s.fill(s.nodes)

	for _, p := range s.nodes[1:] {
		p.kill()
		hide(t, p.data())
	}
	s.nodes[1].start()
	s.nodes[2].start()
	eventually(t, "a container with a new volume names the variable", func() bool {
		return strings.Contains(s.nodes[1].logged()+s.nodes[2].logged(), "STORAGE_FORMAT_ARGS=--join")
	})
	for _, p := range s.nodes {
		p.kill()
	}

	s.asContainers("STORAGE_FORMAT_ARGS=--join", "RECOVER_ARGS=--dry-run")
	s.nodes[0].start()
	s.nodes[0].awaitLog("metrics on")
	s.nodes[0].kill()
	code := regexp.MustCompile(`--confirm (\S+)`).FindStringSubmatch(s.nodes[0].logged())[1]
	s.asContainers("STORAGE_FORMAT_ARGS=--join", "RECOVER_ARGS=--confirm "+code)
	s.nodes[0].start()
	s.nodes[0].awaitLog("Recovered.")
	startAll(s.nodes[1:])
	s.nodes[0].awaitReady()
	s.verify(w, 3)

	s.nodes[0].kill() // the variable is still set
	startAll(s.nodes[:1])
	wantText(t, s.nodes[0].logged(), "Rejected, and nothing was changed")
}

func TestRecoverAuthenticatesToFindALiveQuorum(t *testing.T) {
	t.Parallel()
	nodes := securedCluster(t, testcerts.New("test authority"), quickElections)
	nodes[0].kill()
	wantText(t, (&site{t: t}).recover(nodes[0], statusRefused).Error, "quorum is alive")
}

func TestRecoverAndFormatRejectBadArguments(t *testing.T) {
	s := newSite(t, 2)
	s.static(1)
	p := s.nodes[0]
	check := func(p *proc, code int, says string, args ...string) {
		t.Helper()
		got, out := runCommand(t, p.dir, append(args, "-c", "server.properties")...)
		if got != code || !strings.Contains(out, says) {
			t.Errorf("%v: exit code %d, want %d and %q:\n%s", args, got, code, says, out)
		}
	}
	check(p, exitOK, "--confirm", "recover", "--help")
	check(p, exitFailed, "format --join", "recover")
	check(p, exitUsage, "--join is for an existing cluster", "format", "--join", "--new-cluster")
	s.format(s.nodes[1], "-t", s.id)
	startAll(s.nodes[:1])
	p.terminate()
	before := hashFiles(t, p.data(), "")
	check(s.nodes[1], exitFailed, "is not a controller", "recover")
	check(p, exitFailed, "belongs to cluster "+s.id, "recover", "--from", s.nodes[1].data())
	check(p, exitFailed, "--from takes", "recover", "--from", p.dir)
	check(p, exitFailed, "the voters are static", "recover", "--voters", s.voters(1))
	check(p, exitUsage, "id@host:port", "recover", "--voters", "1@nowhere")
	check(p, exitUsage, "repeats the id", "recover", "--voters", s.voters(1)+","+s.voters(1))
	check(p, exitUsage, "but it listens at", "recover", "--voters", "1@"+s.controller(1))
	check(p, exitUsage, "unexpected argument", "recover", "now")
	wantSameFiles(t, before, p.data(), "")
}
