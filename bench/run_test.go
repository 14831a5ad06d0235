package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/internal/testkit/skips"
)

// built is lockstepd, built once.
var built func() (string, error)

func TestMain(m *testing.M) {
	if runChild(os.Args[1:]) {
		return
	}
	os.Unsetenv(skips.Variable) // the tests leave out servers on purpose
	dir, err := os.MkdirTemp("", "bench-test-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	built = sync.OnceValues(func() (string, error) {
		return harness.Build(context.Background(), lockstepd, dir)
	})
	m.Run()
}

// needLockstepd skips the test with -short.
func needLockstepd(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("runs lockstepd as a process")
	}
	binary, err := built()
	if err != nil {
		t.Fatal(err)
	}
	return binary
}

// bench runs the command at the smallest scale, with segments that end within a response.
func bench(t *testing.T, file string, args ...string) (r report, printed string, err error) {
	t.Helper()
	binary := needLockstepd(t)
	o, err := parseOptions(append([]string{"--lockstepd", binary, "--json", file, "--timeout", "5m",
		"--scale", "0.001", "--repeat", "1", "--topic-config", "segment.bytes=1200000"}, args...))
	if err != nil {
		return r, "", err
	}
	var out bytes.Buffer
	o.stdout = &out
	if slices.Equal(o.names, []string{lockstepd}) { // for Kafka's clients; its broker takes too long
		o.kafkaLib = os.Getenv("KAFKA_LIB")
	}
	err = run(t.Context(), o)
	if data, err := os.ReadFile(file); err == nil {
		if err := json.Unmarshal(data, &r); err != nil {
			t.Fatal(err)
		}
	}
	return r, out.String(), err
}

func resultsFile(t *testing.T) string { return filepath.Join(t.TempDir(), "results.json") }

// Fail-overs mostly wait, so all sections run at the same time, whatever -parallel is.
func TestEveryRowRuns(t *testing.T) {
	t.Parallel()
	groups := map[string][]row{}
	for _, r := range allRows() {
		name := r.section.name
		if r.store == s3Store {
			name += " on S3"
		}
		if r.needsJava {
			name += " with Java"
		}
		groups[name] = append(groups[name], r)
	}
	var wg sync.WaitGroup
	for name, rows := range groups {
		wg.Go(func() { t.Run(name, func(t *testing.T) { checkRowsRun(t, rows) }) })
	}
	wg.Wait()
}

func checkRowsRun(t *testing.T, rows []row) {
	if reason := rows[0].store.lacks(server{}); reason != "" {
		t.Skip(reason)
	}
	var args []string
	if rows[0].needsJava {
		if os.Getenv("KAFKA_LIB") == "" {
			t.Skip("KAFKA_LIB does not name the directory of Kafka's jars")
		}
		args = []string{"--servers", lockstepd}
	}
	for _, r := range rows {
		args = append(args, "--rows", "="+r.Name)
	}
	r, printed, err := bench(t, resultsFile(t), args...)
	if err != nil || len(r.Complete) != len(rows) || strings.Contains(printed, "gets a new cluster") {
		t.Fatalf("%v\n%s", err, printed)
	}
	for _, row := range rows {
		for _, server := range row.servers() {
			if server != kafka && len(r.of(row.Name, server)) == 0 {
				t.Fatalf("%s has no result of %s", row.Name, server)
			}
		}
		m := r.of(row.Name, lockstepd)[0]
		for _, f := range row.figures {
			canBeZero := []string{
				cpuPerGB.name, consumerCPU.name, storeCPU.name, fsyncs.name, uploaded.name,
				coresUsed.name, compilers.name, capacity.name, cpuBeyondCRC.name,
			}
			name := strings.TrimPrefix(f.name, limitPrefix)
			if f.of(&m) <= 0 && f.unit != ofCore && !slices.Contains(canBeZero, name) {
				t.Errorf("%s: %s is %g", row.Name, f.name, f.of(&m))
			}
		}
		if row.Kind != "" && row.Kind != loneKind && row.section != &mixedSection && m.Segments < 2 &&
			row.Kind != scatteredKind && row.Kind != commitKind && row.Kind != offsetFetchKind &&
			row.Codec == "" { // these write less
			t.Errorf("%s crossed no segment boundary: %+v", row.Name, m)
		}
		if row.Kind == fetchKind && (m.Bytes < leastBytes || m.Count < m.Bytes/mib+2) {
			t.Errorf("%s fetched %d of %d bytes in %d responses, of which some must be short",
				row.Name, m.Bytes, leastBytes, m.Count)
		}
	}
}

func TestFailedRowKeepsOtherResultsAndIsMergedLater(t *testing.T) {
	t.Parallel()
	const first, second = "produce 16 KiB batches", "produce 64 KiB batches"
	file := resultsFile(t)
	r, printed, err := bench(t, file, "--servers", "lockstepd,ceiling",
		"--rows", second, "--rows", first, "--topic-config", "max.message.bytes=32768")
	if err == nil || !strings.Contains(err.Error(), second+" failed on lockstepd") {
		t.Fatalf("%v\n%s", err, printed)
	}
	if len(r.of(first, lockstepd)) != 1 || len(r.of(second, ceilingProgram)) != 1 ||
		!slices.Equal(r.Complete, []string{first}) {
		t.Errorf("%+v", r)
	}
	want := fmt.Sprintf("1 of %d rows are complete", len(allRows()))
	if !strings.Contains(printed, want) {
		t.Errorf("no %q in\n%s", want, printed)
	}
	left, _ := (&options{scale: 1}).rows(&r)
	repeats := slices.ContainsFunc(left, func(r row) bool { return r.Name == first })
	if len(left) != len(allRows())-1 || repeats {
		t.Errorf("--merge alone would run %d rows", len(left))
	}
	merged, printed, err := bench(t, file, "--merge", "--servers", "lockstepd", "--rows", second)
	if err != nil || len(merged.Results) != 4 || len(merged.Complete) != 2 || len(merged.Commands) != 2 {
		t.Fatalf("%v, %+v\n%s", err, merged, printed)
	}
	if merged.of(first, lockstepd)[0].Seconds != r.of(first, lockstepd)[0].Seconds {
		t.Error("the result of the other row has changed")
	}
}

func TestServersTakeTurnsInAlternatingOrder(t *testing.T) {
	t.Parallel()
	binary := needLockstepd(t)
	r, printed, err := bench(t, resultsFile(t), "--before", binary, "--servers", "lockstepd,before",
		"--rows", "produce 64 KiB", "--repeat", "3")
	var order []string
	for _, m := range r.Results {
		order = append(order, m.Server)
	}
	want := "lockstepd before before lockstepd lockstepd before"
	if err != nil || strings.Join(order, " ") != want {
		t.Errorf("%v, %q", err, order)
	}
	if strings.Count(printed, "warm-up") != 2 {
		t.Errorf("not one warm-up for each server:\n%s", printed)
	}
}

func TestMistakesInFlagsAreNamed(t *testing.T) {
	for want, args := range map[string][]string{
		`--rows "fetsch" matches no row`: {"--rows", "fetch", "--rows", "fetsch"},
		"matches no load of --memory":    {"--memory", "512", "--rows", "fetsch"},
		"kafka needs KAFKA_LIB":          {"--servers", "kafka"},
		"--merge needs the results in":   {"--merge"},
		"--scale is 0":                   {"--scale", "0"},
		`unexpected argument "fetch"`:    {"fetch"},
		"--page needs KAFKA_LIB":         {"--page", "--rows", "=" + startupRow},
	} {
		_, _, err := bench(t, resultsFile(t), args...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", args, err)
		}
	}
}

func TestMemoryLoadRuns(t *testing.T) {
	t.Parallel()
	binary := needLockstepd(t)
	i := slices.IndexFunc(memoryLoads, func(l memoryLoad) bool {
		return strings.HasPrefix(l.name, "denied")
	})
	m, err := memoryLoads[i].measure(t.Context(), binary, t.TempDir(), 512)
	if err != nil || m.PeakMiB == 0 {
		t.Errorf("%v, %+v", err, m)
	}
}
