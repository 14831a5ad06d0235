package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

const sitePartitions = 2

// site is a cluster whose configuration files an operator rewrites. Node i has the id i+1.
type site struct {
	t           *testing.T
	nodes       []*proc
	brokers     []int // ports
	controllers []int // ports
	id          string
}

func newSite(t *testing.T, n int) *site {
	t.Parallel()
	s := &site{t: t, brokers: freePorts(t, n), controllers: freePorts(t, n),
		id: strings.TrimSpace(mustRun(t, t.TempDir(), "random-uuid"))}
	for i := range n {
		s.nodes = append(s.nodes, newProc(t, fmt.Sprintf("node %d", i+1),
			"--config", "server.properties"))
	}
	return s
}

func (s *site) controller(i int) string { return fmt.Sprintf("127.0.0.1:%d", s.controllers[i]) }

// voters lists the first n nodes as id@host:port.
func (s *site) voters(n int) string {
	var all []string
	for i := range n {
		all = append(all, fmt.Sprintf("%d@%s", i+1, s.controller(i)))
	}
	return strings.Join(all, ",")
}

// configure writes all files. The first n nodes are controllers, and all are brokers.
func (s *site) configure(n int, quorum string) {
	for i, p := range s.nodes {
		roles, listeners := "broker", fmt.Sprintf("PLAINTEXT://127.0.0.1:%d", s.brokers[i])
		if i < n {
			roles, listeners = "broker,controller", listeners+",CONTROLLER://"+s.controller(i)
		}
		write(s.t, filepath.Join(p.dir, "server.properties"), fmt.Sprintf(
			"node.id=%d\nprocess.roles=%s\nlisteners=%s\nhttp.listeners=127.0.0.1:0\n%s\n%s",
			i+1, roles, listeners, quorum, quickElections))
	}
}

func (s *site) static(n int) { s.configure(n, "controller.quorum.voters="+s.voters(n)) }

// dynamic makes all nodes controllers that join by themselves.
func (s *site) dynamic() {
	var servers []string
	for i := range s.nodes {
		servers = append(servers, s.controller(i))
	}
	s.configure(len(s.nodes), "controller.quorum.auto.join.enable=true\n"+
		"controller.quorum.bootstrap.servers="+strings.Join(servers, ","))
}

// startDynamic formats all nodes as initial controllers and starts them. It returns that list.
func (s *site) startDynamic() (initial string) {
	s.dynamic()
	all := strings.Split(s.voters(len(s.nodes)), ",")
	for i := range all {
		all[i] += ":" + strings.TrimSpace(mustRun(s.t, s.t.TempDir(), "random-uuid"))
	}
	initial = strings.Join(all, ",")
	for _, p := range s.nodes {
		s.format(p, "-t", s.id, "-I", initial)
	}
	startAll(s.nodes)
	return initial
}

func (s *site) format(p *proc, args ...string) {
	s.t.Helper()
	mustRun(s.t, p.dir, append([]string{"format", "-c", "server.properties"}, args...)...)
}

// replaceDisk kills a node, and formats an empty disk for it.
func (s *site) replaceDisk(p *proc, args ...string) {
	s.t.Helper()
	p.kill()
	if err := os.RemoveAll(p.data()); err != nil {
		s.t.Fatal(err)
	}
	s.format(p, args...)
}

// fill creates the topic with a replica on each of the nodes, and writes records to all replicas.
func (s *site) fill(nodes []*proc) *workload {
	s.t.Helper()
	client := newClient(s.t, addrs(nodes))
	createTopic(s.t, client, sitePartitions, int16(len(nodes)), fmt.Sprint(len(nodes)))
	w := startWorkload(s.t, addrs(nodes), sitePartitions)
	w.awaitProgressEverywhere(50)
	w.stop()
	return w
}

// verify waits until all replicas are in sync, and reads every record back.
func (s *site) verify(w *workload, replicas int) {
	s.t.Helper()
	awaitFullISR(s.t, kadm.NewClient(newClient(s.t, addrs(s.nodes))), replicas)
	w.verify(addrs(s.nodes))
}

func (s *site) awaitVoters(want string) {
	s.t.Helper()
	(&voters{t: s.t}).await(newClient(s.t, addrs(s.nodes)), want)
}

// recover runs the command with --json, and compares its status and its exit code.
func (s *site) recover(p *proc, status string, args ...string) (r recoveryReport) {
	s.t.Helper()
	cmd := daemonCommand(s.t, append([]string{"recover", "-c", "server.properties", "--json",
		"--set", "controller.quorum.request.timeout.ms=1000"}, args...)...)
	cmd.Dir = p.dir
	out, err := cmd.Output()
	if bad := json.Unmarshal(out, &r); bad != nil || r.Status != status ||
		(err == nil) != (status == statusRecovered) {
		s.t.Fatalf("recover %v on %s: %v, %v, want status %s:\n%s", args, p.name, err, bad, status, out)
	}
	return r
}

// recoverConfirmed follows the documented two steps.
func (s *site) recoverConfirmed(p *proc, args ...string) recoveryReport {
	s.t.Helper()
	plan := s.recover(p, statusUnconfirmed, args...)
	return s.recover(p, statusRecovered, append(args, "--confirm", plan.Confirm)...)
}

func (s *site) awaitHealth(p *proc, path string, want int, says string) (body string) {
	s.t.Helper()
	eventually(s.t, fmt.Sprintf("%s of %s is %d, with %q", path, p.name, want, says), func() bool {
		var code int
		code, body = get(s.t, httpOf(p)+path)
		return code == want && strings.Contains(body, says)
	})
	return body
}

func (s *site) awaitRestartSafe() {
	s.t.Helper()
	for _, p := range s.nodes {
		s.awaitHealth(p, "/healthz/restart-safe", http.StatusOK, "")
	}
}

// hashFiles returns the checksum of each file below dir whose name has the suffix.
func hashFiles(t *testing.T, dir, suffix string) map[string][32]byte {
	t.Helper()
	sums := map[string][32]byte{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || !strings.HasSuffix(name, suffix) {
			return err
		}
		b, err := os.ReadFile(filepath.Join(dir, name))
		sums[name] = sha256.Sum256(b)
		return err
	})
	if err != nil || len(sums) == 0 {
		t.Fatalf("%d files *%s in %s: %v", len(sums), suffix, dir, err)
	}
	return sums
}

func wantSameFiles(t *testing.T, before map[string][32]byte, dir, suffix string) {
	t.Helper()
	if !maps.Equal(before, hashFiles(t, dir, suffix)) {
		t.Fatalf("the files *%s in %s are not as before", suffix, dir)
	}
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}
