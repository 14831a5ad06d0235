package cli

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/cli/internal/composefile"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/verdict"
)

// verdictOptions are the flags of verdict.
type verdictOptions struct {
	brokers, racks int
	rackRTT        []string
	clientRack     string
	topic          []string
	acks           string
	away           time.Duration
	seeds, workers int
	json           bool
	page           string
	rule           electionrule.Flag
}

func (p *program) verdict(args []string) int {
	var o verdictOptions
	f := p.flags("verdict", "verdict [server.properties... | compose.yaml] [producer.properties]")
	f.IntVar(&o.brokers, "brokers", 0, "how many brokers there are. Default: as the files say, or 3")
	f.IntVar(&o.racks, "racks", 0, "how many racks they are in. Default: as broker.rack says")
	f.StringArrayVar(&o.rackRTT, "rack-rtt", nil,
		"round-trip `time` between racks: 20ms for all pairs, or a:b=20ms for one")
	f.StringVar(&o.clientRack, "client-rack", "",
		"the `rack` of the clients, with --rack-rtt. Default: the first")
	f.StringArrayVar(&o.topic, "topic", nil, "the topic's own settings, as `min.insync.replicas=2,replication.factor=3`")
	f.StringVar(&o.acks, "acks", "", "what producers wait for: 0, 1 or all. Default: as their file says, or all")
	f.Var((*duration)(&o.away), "away", "how long what died stays away. Default: longer than anything waits for it")
	o.rule.AddFlags(f)
	f.Lookup("model").Usage += ". Default: lockstepd, or kafka with --election-rule"
	f.Lookup("election-rule").Usage = "the `rule` of elections in the model kafka: kafka or most-complete"
	f.IntVar(&o.seeds, "seeds", verdict.DefaultSeeds, "runs per failure")
	f.IntVar(&o.workers, "workers", runtime.NumCPU(), "how many runs at once")
	f.BoolVar(&o.json, "json", false, "print the answer as JSON")
	p.pageFlag(f, &o.page)
	if code, ended := parse(f, args); ended {
		return code
	}
	if !f.Changed("model") && !f.Changed("election-rule") {
		o.rule = electionrule.Lockstepd
	}
	reading, err := o.read(f.Args())
	if err != nil {
		return p.failed(err)
	}
	plan := verdict.NewPlan(reading, o.seeds)
	p.do(plan, plan.Next(), o.workers)
	if !o.json {
		printTroubles(p.out, plan.Report()) // people can read it while the rest goes on
	}
	for !p.interrupted() {
		jobs := plan.Next()
		if len(jobs) == 0 {
			break
		}
		p.do(plan, jobs, o.workers)
	}
	report := plan.Report()
	if o.json {
		p.printJSON(report)
	} else {
		printRest(p.out, report, o.page, p.printsLinks)
	}
	if p.interrupted() {
		fmt.Fprintln(p.err, "lockstep: interrupted; the figures and the advice are incomplete")
	}
	return p.exitCode(report.Verdict().ExitCode())
}

// read makes a question of the command line, and finds out what to run.
func (o *verdictOptions) read(files []string) (*verdict.Reading, error) {
	switch {
	case o.brokers < 0 || o.racks < 0:
		return nil, errors.New("--brokers and --racks are not negative")
	case o.seeds < 1 || o.workers < 1:
		return nil, errors.New("--seeds and --workers are at least 1")
	}
	q := &verdict.Question{Brokers: o.brokers, Racks: o.racks, Acks: o.acks, Away: o.away}
	q.ElectionRule = string(o.rule)
	q.RackRTT, q.ClientRack = strings.Join(o.rackRTT, ","), o.clientRack
	q.Topic = map[string]string{}
	for _, setting := range strings.Split(strings.Join(o.topic, ","), ",") {
		if setting == "" {
			continue
		}
		key, value, ok := strings.Cut(setting, "=")
		if !ok {
			return nil, fmt.Errorf("--topic %s: not of the form key=value", setting)
		}
		q.Topic[strings.TrimSpace(key)] = strings.TrimSpace(value)
	}
	notes, err := addVerdictFiles(q, files)
	if err != nil {
		return nil, err
	}
	if o.rule == electionrule.Lockstepd {
		for i := range q.Sources {
			s := &q.Sources[i]
			s.Properties = slices.DeleteFunc(s.Properties, composefile.IsBitnamiDefault)
		}
	}
	reading, err := verdict.Read(q)
	if err != nil {
		return nil, err
	}
	reading.Notes = append(reading.Notes, notes...)
	return reading, nil
}

// do does some of the plan's runs, several at once.
func (p *program) do(plan *verdict.Plan, jobs []verdict.Job, workers int) {
	progress := sim.NewProgress(p.err, uint64(len(jobs)))
	defer progress.Clear()
	many := run.Many{
		Runs: uint64(len(jobs)), Workers: workers, Interrupted: p.interrupted,
		Progress: func(done uint64) { progress.Show(done, "runs") },
	}
	run.Each(many, func(i uint64, o sim.RunOptions) *verdict.Outcome {
		return verdict.Play(plan.Schedule(jobs[i]), o)
	}, func(i uint64, came *verdict.Outcome) { plan.Add(jobs[i], came) })
}
