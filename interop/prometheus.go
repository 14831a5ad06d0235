package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// prometheus scrapes the cluster, and is asked what the dashboard and the alert rules ask it.
func prometheus() *suite {
	return &suite{client: "Prometheus", version: prometheusVersion, need: needPrometheus, cases: []testCase{
		{"the queries of the dashboard and the alert rules return data", prometheusAnswers},
		{"their queries of tiered storage return data", prometheusAnswersTiered},
	}}
}

func needPrometheus(ctx context.Context, e *env) error {
	if e.metrics == "" {
		return errors.New("it is not known where the cluster's metrics are")
	}
	return installed("prometheus", "prometheus")(ctx, e)
}

func prometheusVersion() string {
	out, _ := exec.Command("prometheus", "--version").CombinedOutput()
	_, version, _ := strings.Cut(string(out), "version ")
	version, _, _ = strings.Cut(version, "+")
	return firstLine(version)
}

const prometheusConfig = `global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: ["%s"]
scrape_configs:
  - job_name: kafka
    static_configs: [{targets: ["%s"]}]
`

// mayBeEmpty matches queries without a result on a healthy cluster that has no TLS, no standby, no
// share group and no failed request. monitoring/alerts_test.yml tests the rules among them.
var mayBeEmpty = regexp.MustCompile(`^absent\(|lockstep_(certificate|truststore|standby)_|` +
	`kafka_sharegroup_|requestmetrics_errors_| unless .*kafka_brokers`)

// prometheusAnswers has a group read a part of a topic, so that nothing is zero for want of traffic.
func prometheusAnswers(ctx context.Context, e *env) error {
	topic, err := e.topic(ctx, 2, nil)
	if err != nil {
		return err
	}
	client, err := e.franz()
	if err != nil {
		return err
	}
	defer client.Close()
	var offsets kadm.Offsets
	offsets.Add(kadm.Offset{Topic: topic, At: 3, LeaderEpoch: -1})
	if err := kadm.NewClient(client).CommitAllOffsets(ctx, e.name("g"), offsets); err != nil {
		return err
	}
	return e.awaitSeries(ctx, false, func() error { return e.send(ctx, topic, 2, 100) })
}

// prometheusAnswersTiered copies and reads remote segments on a node of its own.
func prometheusAnswersTiered(ctx context.Context, e *env) error {
	if err := e.mayStart(); err != nil {
		return err
	}
	if e.nodes > 1 {
		return fmt.Errorf("%w: it has one node of its own", errSkip)
	}
	store := filepath.Join(e.dir, "store")
	c, err := startCluster(ctx, e.binary, e.dir, 1, tieredSettings(store)...)
	if err != nil {
		return err
	}
	defer c.stop()
	e = e.at(c)
	t, err := filledTopic(ctx, e, store, c.dataDirs()[0])
	if err != nil {
		return err
	}
	return e.awaitSeries(ctx, true, func() error { return t.check(ctx, e) })
}

// lookBack matches the part of a query that refers to a time before the cluster's start.
var lookBack = regexp.MustCompile(` offset \d+m`)

// awaitSeries repeats traffic until each query has returned data: those of tiered storage, or all
// the others.
func (e *env) awaitSeries(ctx context.Context, ofTiering bool, traffic func() error) error {
	p, err := e.startPrometheus(ctx)
	if err != nil {
		return err
	}
	defer p.stop()
	queries, err := dashboardQueries("../monitoring/dashboard.json")
	if err != nil {
		return err
	}
	rules, err := p.rules(ctx)
	if err != nil {
		return err
	}
	silent := slices.DeleteFunc(append(queries, rules...), func(query string) bool {
		return strings.Contains(query, "_remote") != ofTiering
	})
	if len(silent) == 0 {
		return errors.New("the dashboard and the alert rules have no such query")
	}
	err = await(ctx, func() (bool, error) {
		err := traffic()
		silent = slices.DeleteFunc(silent, func(query string) bool {
			n, failure := p.ask(ctx, lookBack.ReplaceAllString(query, ""))
			err = cmp.Or(err, failure)
			return failure == nil && (n > 0 || mayBeEmpty.MatchString(query))
		})
		return len(silent) == 0, err
	})
	if err != nil {
		return fmt.Errorf("%w: no data for %s", err, strings.Join(silent, "; "))
	}
	return nil
}

// dashboardQueries are those of all panels, for any job.
func dashboardQueries(file string) (queries []string, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	type panel struct {
		Panels  []json.RawMessage
		Targets []struct{ Expr string }
	}
	waiting := []json.RawMessage{text}
	for len(waiting) > 0 {
		var p panel
		if err := json.Unmarshal(waiting[0], &p); err != nil {
			return nil, err
		}
		for _, t := range p.Targets {
			queries = append(queries, strings.ReplaceAll(t.Expr, "$job", ".+"))
		}
		waiting = append(waiting[1:], p.Panels...)
	}
	if len(queries) == 0 {
		err = fmt.Errorf("%s asks nothing", file)
	}
	return queries, err
}

// prometheusServer is a running one.
type prometheusServer struct {
	address string
	process *harness.Process
}

func (e *env) startPrometheus(ctx context.Context) (*prometheusServer, error) {
	port, err := harness.Ports(1)
	if err != nil {
		return nil, err
	}
	rules, err := filepath.Abs("../monitoring/alerts.yml")
	if err != nil {
		return nil, err
	}
	targets := strings.ReplaceAll(e.metrics, ",", `", "`)
	config, err := e.file("prometheus.yml", fmt.Sprintf(prometheusConfig, rules, targets))
	if err != nil {
		return nil, err
	}
	p := &prometheusServer{address: harness.Addr(port)}
	cmd := exec.CommandContext(ctx, "prometheus", "--config.file="+config,
		"--web.listen-address="+p.address,
		"--storage.tsdb.path="+filepath.Join(e.dir, e.name("prometheus")))
	p.process, err = harness.Start(cmd, filepath.Join(e.dir, "prometheus.log"))
	return p, err
}

func (p *prometheusServer) stop() { p.process.Stop(context.Background()) }

// rules waits until Prometheus has evaluated the alert rules, and gives their queries. A healthy cluster has no
// answer to them, so that no alarm is raised; here their comparisons say 0 instead.
func (p *prometheusServer) rules(ctx context.Context) (queries []string, err error) {
	var told struct {
		Groups []struct {
			Rules []struct{ Name, Query, Health, LastError string }
		}
	}
	comparison := regexp.MustCompile(` ([<>]) `)
	err = await(ctx, func() (bool, error) {
		queries = nil
		if err := p.get(ctx, "/api/v1/rules", &told); err != nil {
			return false, nil // it starts
		}
		for _, g := range told.Groups {
			for _, r := range g.Rules {
				if r.Health == "err" {
					return false, fmt.Errorf("alert %s: %s", r.Name, r.LastError)
				}
				if r.Health != "ok" {
					return false, nil
				}
				queries = append(queries, comparison.ReplaceAllString(r.Query, " $1 bool "))
			}
		}
		return len(queries) > 0, nil
	})
	return queries, err
}

// ask tells how many series answer a query.
func (p *prometheusServer) ask(ctx context.Context, query string) (int, error) {
	var told struct{ Result []json.RawMessage }
	err := p.get(ctx, "/api/v1/query?query="+url.QueryEscape(query), &told)
	return len(told.Result), err
}

func (p *prometheusServer) get(ctx context.Context, path string, into any) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+p.address+path, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	var answer struct {
		Data  json.RawMessage
		Error string
	}
	if err := json.Unmarshal(text, &answer); err != nil {
		return fmt.Errorf("%s: %.100s", resp.Status, text)
	}
	if answer.Error != "" {
		return errors.New(answer.Error)
	}
	return json.Unmarshal(answer.Data, into)
}
