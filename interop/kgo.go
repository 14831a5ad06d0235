package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// kgoModule holds franz-go's own tests against a broker.
const kgoModule = "github.com/twmb/franz-go"

// kgoRecords is what each of its flows moves; the default of 500,000 takes minutes.
const kgoRecords = "50000"

// kgo runs franz-go's own broker tests, calmly and with connections that die at random. Some of them never log in.
func kgoTests() *suite {
	return &suite{client: "franz-go's broker tests", isOpen: true, patience: 10 * time.Minute, version: moduleVersion(kgoModule), need: func(context.Context, *env) error { return have("go") }, cases: []testCase{
		{"all tests", allKgoTests("KGO_TEST_CHAOS=0")},
		{"all tests, connection chaos", allKgoTests("KGO_TEST_CHAOS=1")},
		{"share groups, with access control", kgoByCertificate},
	}}
}

// manyDeliveries keeps records below the delivery limit. TestShareGroupETL waits for every record,
// but its releases, closing consumers and dying connections can use up the default of five.
var manyDeliveries = []string{
	"group.share.delivery.count.limit=100", "group.share.max.delivery.count.limit=100",
}

// allKgoTests starts a cluster with manyDeliveries. An external cluster runs as it is.
func allKgoTests(chaos string) func(context.Context, *env) error {
	return func(ctx context.Context, e *env) error {
		if e.daemon == nil {
			return runKgo(ctx, e, kgoRecords, chaos)
		}
		c, err := e.other(ctx, manyDeliveries...)
		if err != nil {
			return err
		}
		err = e.kgo(ctx, c, ".", true, "KGO_TEST_RECORDS="+kgoRecords, chaos)
		return errors.Join(err, c.stop())
	}
}

// kgoMaySkip are tests that need what a plain cluster has not: SASL, or a broker that is very old.
var kgoMaySkip = map[string]bool{"TestSCRAMAuth": true, "TestSCRAMAuthBadCredentials": true, "TestOAuthAuth": true, "TestIssueProduceBrokerTooOldFailsRecords": true}

// buildKgo makes the test binary for all clusters whose folders lie in work.
func buildKgo(ctx context.Context, work string) (binary string, err error) {
	binary = filepath.Join(work, "kgo.test")
	if _, err := os.Stat(binary); err == nil {
		return binary, nil
	}
	return binary, quiet(ctx, "", "go", "test", "-c", "-o", binary, kgoModule+"/pkg/kgo")
}

// kgoRace is a test that counts an internal topic among those that it waits for, though it does not want
// that one: it fails, with any broker, if the internal topic's records come first.
const kgoRace = "Test848RegexBrokerResolves"

func runKgo(ctx context.Context, e *env, records, chaos string) error {
	hasNewGroups, err := e.serves(ctx, kmsg.ConsumerGroupHeartbeat)
	if err != nil {
		return err
	}
	return e.kgo(ctx, e.cluster, ".", hasNewGroups, "KGO_TEST_RECORDS="+records, chaos)
}

// kgo runs the tests with names that match only on a cluster.
func (e *env) kgo(ctx context.Context, c *cluster, only string, hasNewGroups bool, settings ...string) error {
	binary, err := buildKgo(ctx, filepath.Dir(e.dir))
	if err != nil {
		return err
	}
	source, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", kgoModule).Output()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, binary, "-test.v", "-test.timeout", "10m", "-test.run", only, "-test.skip", "Fuzz|"+kgoRace)
	cmd.Dir = filepath.Join(strings.TrimSpace(string(source)), "pkg", "kgo") // some tests read the package's source
	cmd.Env = append(cmd.Environ(), "KGO_SEEDS="+c.bootstrap, "KGO_TEST_RF="+strconv.Itoa(int(c.replicas())), "KGO_LOG_LEVEL=none")
	cmd.Env = append(cmd.Env, settings...)
	out, err := cmd.CombinedOutput()
	return judgeKgo(string(out), hasNewGroups, err)
}

// serves says whether the cluster has an API.
func (e *env) serves(ctx context.Context, key kmsg.Key) (bool, error) {
	client, err := e.franz()
	if err != nil {
		return false, err
	}
	defer client.Close()
	resp, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, client)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(resp.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == int16(key) }), nil
}

// kgoMessages is how many of a failed test's messages are reported. The newest comes first, because
// the page's record keeps only the start of a report.
const kgoMessages = 3

var (
	// kgoCleanup matches what a test logs about its topics and groups after it has ended.
	kgoCleanup = regexp.MustCompile(`: (FAILED TESTING --|deleting|unable to delete share group) `)
	kgoCrash   = regexp.MustCompile(`(?m)^(panic|fatal error): .*`)
)

// judgeKgo names the tests that failed, or that were skipped without a reason that we accept: those of KIP-848 skip themselves where a cluster has
// no such groups.
func judgeKgo(out string, hasNewGroups bool, err error) error {
	bad := kgoCrash.FindAllString(out, 1)
	passed := false
	running, messages := "", map[string][]string{} // by test
	lines := bufio.NewScanner(strings.NewReader(out))
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		f := strings.Fields(lines.Text())
		if len(f) == 3 && f[0] == "===" {
			running = f[2]
		} else if len(f) > 1 && strings.Contains(f[0], "_test.go:") &&
			!kgoCleanup.MatchString(lines.Text()) {
			message := fmt.Sprintf(" (%.300s)", strings.Join(f[1:], " "))
			newest := slices.Insert(messages[running], 0, message)
			messages[running] = newest[:min(len(newest), kgoMessages)]
		}
		if len(f) < 3 || f[0] != "---" {
			continue
		}
		passed = passed || f[1] == "PASS:"
		maySkip := kgoMaySkip[f[2]] || !hasNewGroups && strings.Contains(f[2], "848")
		if f[1] == "FAIL:" || f[1] == "SKIP:" && !maySkip {
			bad = append(bad, strings.ToLower(f[1])+" "+f[2]+strings.Join(messages[f[2]], ""))
		}
	}
	switch {
	case len(bad) > 0:
		return fmt.Errorf("%s", strings.Join(bad, ", "))
	case err != nil:
		return fmt.Errorf("%w: %s", err, lastLineOf(out))
	case !passed:
		return fmt.Errorf("no test ran")
	}
	return nil
}
