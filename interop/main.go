// Command interop tries stock clients and tools against lockstepd --dev 1 and 3, then against a secured cluster, and compares lockstepd's answers with Apache Kafka's.
//
//	cd interop && go run .                            all that this machine can run; the rest is skipped, and it says why
//	go run . --clients sarama --nodes 3               one client, on three nodes
//	go run . --secured                                only on three nodes that ask for a login and have ACLs
//	go run . --bootstrap 127.0.0.1:9092               the same against any other cluster, for instance Apache Kafka
//	go run . --served                                 clients on lockstep serve, whose leader dies
//	go run . --scoreboard --outages 5                 clients face the same outages, and what became of their records
//	go run . --sweep --clients sarama                 the sweep of lockstep test --app on a client
//	go run . --differential new                       the differential test, against an Apache Kafka that it fetches and starts
//	go run . --doc ../docs/COMPATIBILITY.md           all, and write down what came of it
//
// It is a module of its own, so that the broker does not depend on its clients.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
	"github.com/lockstep/lockstep/internal/testkit/skips"
	"github.com/lockstep/lockstep/interop/differential"
	"github.com/spf13/pflag"
)

func main() {
	o := options{origin: recorded.Here()}
	pflag.StringVar(&o.bootstrap, "bootstrap", "", "a cluster that runs already, for instance Apache Kafka, instead of lockstepd")
	pflag.IntVar(&o.bootstrapNodes, "nodes", 0, "nodes of the cluster at --bootstrap; else run only this many nodes of lockstepd")
	pflag.BoolVar(&o.served, "served", false, "only lockstep serve, a simulated cluster whose leader dies")
	pflag.BoolVar(&o.scoreboard, "scoreboard", false, "only have clients face the same outages on lockstep serve; --doc is a file for docs/clients.md then")
	pflag.BoolVar(&o.sweep, "sweep", false, "only sweep a program of each client, and update the record")
	pflag.IntVar(&o.outages, "outages", 20, "how many outages --scoreboard has")
	pflag.BoolVar(&o.onKafka, "on-kafka", false, "have --scoreboard on Apache Kafka, with the outages that only kill, freeze or restart brokers")
	pflag.IntVar(&o.together, "together", 8, "how many runs --scoreboard has at a time")
	pflag.StringSliceVar(&o.clients, "clients", nil, "only clients whose name contains one of these")
	pflag.StringVar(&o.features, "features", "", "only features whose name contains this")
	pflag.StringVar(&o.cache, "cache", "", "where clients are installed (default: the user's cache directory)")
	pflag.StringVar(&o.out, "json", "", "a file for the results")
	pflag.StringVar(&o.results, "results", "", "a file that --json has written: those results instead of a run")
	pflag.StringVar(&o.compared, "compared", "", "a file that --json has written with --differential: those differences instead of a comparison")
	pflag.StringVar(&o.doc, "doc", "", "a file for the results as Markdown, docs/COMPATIBILITY.md")
	pflag.StringVar(&o.record, "record", "", "with --doc, a file for the page's record")
	pflag.StringVar(&o.binary, "lockstepd", "", "a lockstepd to try instead of one that is built")
	pflag.StringArrayVar(&o.settings, "set", nil, "a setting for lockstepd: `key=value`")
	pflag.StringVar(&o.kafka, "differential", "", "only compare the answers with those of the Kafka at this `address`, or \"new\" for one of its own")
	pflag.StringVar(&o.differ.Only, "stories", "", "only stories of --differential whose API and name contain this")
	pflag.Uint64Var(&o.differ.Seed, "seed", 1, "of the random requests of --differential, or of the first outage of --scoreboard")
	pflag.IntVar(&o.differ.Random, "random", 20, "random requests of each API and version in --differential")
	pflag.DurationVar(&o.patience, "patience", 3*time.Minute, "what one case may take")
	pflag.BoolVar(&o.secured, "secured", false, "only on the cluster that requires authentication")
	pflag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	failed, err := o.run(ctx)
	switch {
	case err != nil:
		fmt.Fprintln(os.Stderr, "interop:", err)
		os.Exit(2)
	case failed > 0:
		os.Exit(1)
	}
}

type options struct {
	bootstrap       string
	bootstrapNodes  int
	served          bool
	scoreboard      bool
	sweep           bool
	outages         int
	together        int
	onKafka         bool
	clients         []string
	features, cache string
	out, doc        string
	record          string
	origin          recorded.Origin
	results         string
	compared        string
	binary          string
	settings        []string
	kafka           string
	differ          differential.Options
	patience        time.Duration
	secured         bool
}

// run tries all and returns how many cases failed, or how many differences from Kafka nobody has explained.
func (o *options) run(ctx context.Context) (failed int, err error) {
	work, err := os.MkdirTemp("", "lockstep-interop-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(work)
	if err := o.findCache(); err != nil {
		return 0, err
	}
	if o.scoreboard {
		return o.runScoreboard(ctx, work)
	}
	if o.sweep {
		return 0, o.runSweeps(ctx, work)
	}
	if o.kafka != "" && o.doc == "" {
		unexplained, found, err := o.compare(ctx, work)
		if err == nil {
			err = o.write(found)
		}
		return unexplained, err
	}
	var results []result
	report := func(r result) {
		results = append(results, r)
		print(r)
		if r.Outcome == fail {
			failed++
		}
		if r.isLacking {
			skips.Record(r.Client+", "+r.Feature, r.Detail)
		}
		if err := o.write(results); err != nil { // at once: a run takes long, and may be interrupted
			fmt.Fprintln(os.Stderr, "interop:", err)
		}
	}
	switch {
	case o.results != "":
		err = o.read(report)
	case o.bootstrap != "":
		c := &cluster{nodes: max(o.bootstrapNodes, 1), bootstrap: o.bootstrap}
		err = o.runSuites(ctx, c, work, report)
	case o.served:
		err = o.runServed(ctx, work, report)
	default:
		err = o.runLockstepd(ctx, work, report)
	}
	if err != nil {
		return failed, err
	}
	fmt.Println(summary(results))
	if o.doc == "" {
		return failed, nil
	}
	o.kafka = "new"
	unexplained, found, err := o.compare(ctx, work)
	if err == nil {
		record := newCompatibility(results, found)
		record.Origin = o.origin
		err = o.publish(record)
	}
	return failed + unexplained, err
}

// compare is the differential test.
func (o *options) compare(ctx context.Context, work string) (unexplained int, found []differential.Difference, err error) {
	if o.compared != "" {
		return readCompared(o.compared)
	}
	known, err := differential.ReadKnown(knownDifferences)
	if err != nil {
		return 0, nil, err
	}
	o.differ.Known = known
	start := time.Now()
	o.differ.Progress = func(s string) {
		fmt.Fprintf(os.Stderr, "%6s %s\n", time.Since(start).Round(time.Second), s)
	}
	asked, parts := 0, o.parts()
	for i, part := range parts {
		o.differ.Progress(fmt.Sprintf("part %d of %d: preparing both clusters", i+1, len(parts)))
		n, differences, err := o.comparePart(ctx, work, part)
		if errors.Is(err, errSkip) {
			fmt.Println("differential: skipped:", err)
			skips.Record("differential", err.Error())
			return 0, nil, nil
		}
		if err != nil {
			return 0, nil, err
		}
		asked, found = asked+n, append(found, differences...)
	}
	return tellDifferences(known, asked, found, o.differ.Only == ""), found, nil
}

// findBinary builds lockstepd unless there is one to try.
func (o *options) findBinary(ctx context.Context, work string) (err error) {
	if o.binary == "" {
		o.binary, err = buildLockstepd(ctx, work)
	}
	return err
}

func (o *options) findCache() error {
	if o.cache != "" {
		return nil
	}
	dir, err := os.UserCacheDir()
	o.cache = filepath.Join(dir, "lockstep-interop")
	return err
}

func (o *options) runLockstepd(ctx context.Context, work string, report func(result)) error {
	if err := o.findBinary(ctx, work); err != nil {
		return err
	}
	for _, at := range places {
		if o.bootstrapNodes != 0 && o.bootstrapNodes != at.nodes || o.secured && !at.secured {
			continue
		}
		if err := o.runOnLockstepd(ctx, work, at, report); err != nil {
			return err
		}
	}
	return o.runServed(ctx, work, report)
}

// place is a cluster that all is tried on.
type place struct {
	nodes   int
	secured bool
}

var places = []place{{1, false}, {3, false}, {3, true}}

func (p place) String() string {
	return fmt.Sprint(p.nodes, map[bool]string{true: ", secured"}[p.secured])
}

func (p place) start(ctx context.Context, binary, work string, settings []string) (*cluster, error) {
	if !p.secured {
		return startCluster(ctx, binary, work, p.nodes, settings...)
	}
	dir, err := os.MkdirTemp(work, "secured-")
	if err != nil {
		return nil, err
	}
	return startLocked(ctx, binary, dir, p.nodes, settings...)
}

func (o *options) runOnLockstepd(ctx context.Context, work string, at place, report func(result)) error {
	c, err := at.start(ctx, o.binary, work, o.settings)
	if err != nil {
		return err
	}
	if err := o.runSuites(ctx, c, work, report); err != nil {
		c.stop()
		return err
	}
	r := result{Client: "lockstepd", Feature: "controlled shutdown", Nodes: at.nodes, Secured: at.secured, Outcome: pass}
	if err := c.stop(); err != nil {
		r.Outcome, r.Detail = fail, err.Error()
		logged, _ := os.ReadFile(c.log)
		os.Stderr.Write(logged)
	}
	report(r)
	return nil
}

func (o *options) runSuites(ctx context.Context, c *cluster, work string, report func(result)) error {
	for _, s := range suites() {
		if !o.wants(s.client) || s.isOpen && c.login != nil {
			continue
		}
		e, err := newEnv(c, work, o.cache, s.client, o.patience)
		if err != nil {
			return err
		}
		e.binary = o.binary
		e.other = func(ctx context.Context, more ...string) (*cluster, error) {
			if o.binary == "" {
				return nil, fmt.Errorf("%w: the cluster is external, and there is no second one", errSkip)
			}
			at := place{c.nodes, c.login != nil}
			return at.start(ctx, o.binary, work, slices.Concat(more, o.settings))
		}
		s.run(ctx, e, func(feature string) bool { return strings.Contains(feature, o.features) }, report)
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

func (o *options) wants(client string) bool {
	return len(o.clients) == 0 || slices.ContainsFunc(o.clients, func(c string) bool { return strings.Contains(client, c) })
}

func suites() []*suite {
	return slices.Concat(goSuites(), []*suite{kcat(), confluent()}, pythonSuites(), nodeSuites(), []*suite{java(), javaServers(), connect(), flink(), spark(), registry(), prometheus(), kgoTests(), upgrades()})
}

func goSuites() []*suite { return []*suite{franz(), saramaSuite(), segmentio()} }

func print(r result) {
	fmt.Printf("%s  %-10s  %-20s %-28s %5.1fs  %s\n", r.Outcome, place{r.Nodes, r.Secured}, r.Client, r.Feature, r.Took.Seconds(), firstLine(r.Detail))
}

func firstLine(s string) string {
	line, _, _ := strings.Cut(s, "\n")
	return line
}

// summary is the closing line.
func summary(results []result) string {
	n := map[outcome]int{}
	for _, r := range results {
		n[r.Outcome]++
	}
	return fmt.Sprintf("%d passed, %d failed, %d skipped", n[pass], n[fail], n[skip])
}

// write keeps what a run has found so far.
func (o *options) write(found any) error {
	if o.out == "" {
		return nil
	}
	return recorded.Write(o.out, found)
}

// read reports the results of an earlier run.
func (o *options) read(report func(result)) error {
	var results []result
	if err := recorded.Read(o.results, &results); err != nil {
		return err
	}
	for _, r := range results {
		report(r)
	}
	return nil
}

// moduleVersion is the version of a Go module that this program was built with.
func moduleVersion(path string) func() string {
	return func() string {
		info, _ := debug.ReadBuildInfo()
		for _, m := range info.Deps {
			if m.Path == path {
				return m.Version
			}
		}
		return ""
	}
}
