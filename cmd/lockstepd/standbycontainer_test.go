package main

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// standbyContainer is a single node that has only the variables of a container.
func standbyContainer(t *testing.T, source string, variables ...string) *proc {
	ports := freePorts(t, 3)
	p := newProc(t, "standby", "container")
	p.env = []string{
		"STANDBY_ARGS=--bootstrap-server " + source, "CLUSTER_ID=not-the-promoted-one",
		"KAFKA_NODE_ID=1", "KAFKA_LOG_DIRS=data",
		fmt.Sprintf("KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d",
			ports[0], ports[1]),
		fmt.Sprintf("KAFKA_HTTP_LISTENERS=127.0.0.1:%d", ports[2]),
	}
	for _, v := range variables {
		p.env = append(p.env, strings.ReplaceAll(v, "{port}", fmt.Sprint(ports[1])))
	}
	return p
}

// execIn runs lockstepd as "docker exec" does: with the variables of the container.
func execIn(p *proc, args ...string) (code int, out string) {
	p.t.Helper()
	cmd := daemonCommand(p.t, args...)
	cmd.Dir, cmd.Env = p.dir, append(cmd.Environ(), p.env...)
	text, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		p.t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(text)
}

func TestContainerFollowsAndServesAfterItsPromotion(t *testing.T) {
	t.Parallel()
	for name, variables := range map[string][]string{
		"static voters": {"KAFKA_CONTROLLER_QUORUM_VOTERS=1@127.0.0.1:{port}"},
		"dynamic voters": {
			"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=127.0.0.1:{port}",
			"STORAGE_FORMAT_ARGS=--standalone",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			followAndPromoteInContainer(t, variables)
		})
	}
}

func followAndPromoteInContainer(t *testing.T, variables []string) {
	source := single(t)
	createTopic(t, newClient(t, []string{source.addr()}), 2, 1, "1")
	w := startWorkload(t, []string{source.addr()}, 2)
	p := standbyContainer(t, source.addr(), variables...)
	p.start()
	p.awaitLog("the standby can be promoted")
	w.awaitProgressEverywhere(100)
	w.stop()
	if code, out := execIn(p, "standby", "status"); code != exitOK {
		t.Fatalf("status: exit code %d: %s", code, out)
	}

	code, out := execIn(p, "standby", "promote", "--planned", "--yes")
	promoted := regexp.MustCompile(`promoted node 1 to (cluster [\w-]+)`).FindStringSubmatch(out)
	if code != exitOK || promoted == nil {
		t.Fatalf("promote: exit code %d: %s", code, out)
	}
	source.kill()
	serves := func() {
		t.Helper()
		p.awaitReady()
		p.awaitLog(promoted[1])
		w.verify([]string{p.addr()})
		if code := p.terminate(); code != exitOK {
			t.Fatalf("exit code %d after SIGTERM", code)
		}
	}
	serves() // in the follower's process
	p.start()
	serves()
	p.env = slices.DeleteFunc(p.env, isStandbyVariable)
	p.start()
	serves()
}

func isStandbyVariable(v string) bool { return strings.HasPrefix(v, standbyVariable+"=") }

func TestContainerDoesNotStartAStandbyWithoutItsPromotion(t *testing.T) {
	t.Parallel()
	p := standbyContainer(t, single(t).addr())
	p.start()
	p.awaitLog("the standby can be promoted")
	if code := p.terminate(); code != exitOK || strings.Contains(p.logged(), "ready on") {
		t.Fatalf("SIGTERM must end the follower and start no node: exit code %d", code)
	}
	withFollower := p.env
	p.env = slices.DeleteFunc(slices.Clone(p.env), isStandbyVariable)
	p.start()
	if code := p.awaitExit(); code != exitFailed || !strings.Contains(p.logged(), "has a standby") {
		t.Fatalf("exit code %d without %s", code, standbyVariable)
	}
	p.env = withFollower
	p.start()
	p.awaitLog("the standby can be promoted")
}

// The source is down, because a probe that depended on it would restart the pod in a disaster.
func TestFollowerServesTheProbesAndTheMetricsOfItsAlerts(t *testing.T) {
	t.Parallel()
	p := standbyContainer(t, fmt.Sprintf("127.0.0.1:%d", freePorts(t, 1)[0]))
	p.start()
	for _, probe := range []string{"/startupz", "/livez", "/readyz", "/healthz/restart-safe"} {
		if code, body := get(t, httpOf(p)+probe); code != http.StatusOK {
			t.Errorf("%s: %d %s", probe, code, body)
		}
	}
	awaitMetric(t, p, "lockstep_standby_cut_age_seconds", "+Inf")

	p = standbyContainer(t, single(t).addr()) // a saved counter appears with the state
	p.start()
	p.awaitLog("the standby can be promoted")
	rules := read(t, "../../monitoring/alerts.yml")
	for _, name := range regexp.MustCompile(`lockstep_standby_\w+`).FindAllString(rules, -1) {
		if metricOf(t, p, name) == "none" {
			t.Errorf("alerts.yml wants %s, which a follower does not serve", name)
		}
	}
}
