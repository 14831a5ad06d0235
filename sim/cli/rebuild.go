package cli

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/rebuild"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/schedule"
)

const rebuildUsage = `rebuild DATA-DIR... [--set KEY=VALUE]

Starts copies of a Kafka cluster's log directories in the simulator. It reports which records
survive, which are lost, and which copy still has the lost ones. It never changes the directories.
Name the directories of all nodes that you have; a node without a copy stays down. The directories
may be those of Apache Kafka 4 or of lockstepd.

Exit codes: 0 each partition's leader has all committed records that any copy has, 1 a leader lacks
some or cannot read remote ones, 2 an argument or a directory cannot be used, 3 no controller was
elected or a fault had no effect.

`

// rebuildFlags are the flags of lockstep rebuild.
type rebuildFlags struct {
	options rebuild.Options
	future  rebuild.Future
	set     []string
	config  string
	faults  []string
	file    string
	lasts   time.Duration
	limit   int64
	out     string
	all     bool
	json    bool
	rule    electionrule.Flag
}

func (p *program) rebuild(args []string) int {
	var o rebuildFlags
	f := p.flags("rebuild", rebuildUsage)
	f.StringArrayVar(&o.options.Topics, "topic", nil, "rebuild only this topic; may be repeated")
	f.StringVar(&o.config, "config", "", "the cluster's server.properties, for settings that "+
		"the directories do not record")
	f.StringVar(&o.options.Store, "store", "", "a `directory` with a copy of the remote store of "+
		"tiered topics. Without it, remote records are not read")
	f.StringArrayVar(&o.set, "set", nil,
		"run again with this KEY=VALUE for brokers or topics, or replication.factor=N; may be "+
			"repeated")
	o.rule.AddFlags(f)
	f.StringArrayVar(&o.faults, "fault", nil,
		`what comes next, as "kind=power-loss target=n1 at=5s for=20s"; may be repeated`)
	f.StringVar(&o.file, "schedule", "", "inject the faults of this schedule `file`")
	f.Var((*duration)(&o.lasts), "for",
		"how long producers write to all partitions after the start. Default: until the faults are over")
	f.Uint64Var(&o.future.Seed, "seed", 1, "random seed of the simulated network and disks")
	f.Int64Var(&o.limit, "limit", rebuild.DefaultMost>>20, "maximum total size of the files, "+
		"in `MiB`")
	f.StringVar(&o.out, "out", "",
		"write the run to a file for lockstep replay, which needs the directories, too")
	f.BoolVar(&o.all, "all", false, "also list the partitions that lost nothing")
	f.BoolVar(&o.json, "json", false, "print the report as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	if err := errors.Join(o.read(), checkWritable(o.out)); err != nil {
		return p.failed(err)
	}
	c, err := rebuild.Read(f.Args(), o.options)
	if err != nil {
		return p.failed(err)
	}
	o.future.Options.Interrupted = p.interrupted
	r, recording, err := c.Play(&o.future, o.set)
	if p.interrupted() {
		return exitInterrupted
	}
	if err == nil && o.out != "" {
		err = writeRecording(o.out, recording.String())
	}
	if err != nil {
		return p.failed(err)
	}
	if o.json {
		p.printJSON(r)
	} else {
		printRebuilt(p.out, r, o.all)
	}
	return rebuiltVerdict(r).ExitCode()
}

// read takes the files and faults that flags name.
func (o *rebuildFlags) read() error {
	if o.limit < 1 {
		return errors.New("--limit must be at least 1")
	}
	o.options.Most = o.limit << 20
	if err := rebuild.CheckSettings(o.set); err != nil {
		return fmt.Errorf("--set: %w", err)
	}
	if o.config != "" {
		text, err := textfile.Read(o.config)
		if err == nil {
			o.future.Properties, err = rebuild.Properties(o.config, text)
		}
		if err != nil {
			return err
		}
	}
	if o.rule == electionrule.Lockstepd {
		o.future.Properties = electionrule.With(o.future.Properties, electionrule.Lockstepd)
	} else if o.rule != "" { // the last value of a key counts
		o.future.Properties = append(o.future.Properties, electionrule.Key+"="+string(o.rule))
	}
	texts := o.faults
	if o.file != "" {
		text, err := textfile.Read(o.file)
		if err != nil {
			return err
		}
		texts = append(texts, text)
	}
	for _, text := range texts {
		faults, err := schedule.ParseFaults(text)
		if err == nil && len(faults) == 0 {
			err = fmt.Errorf("%.60q has no fault", text)
		}
		if err != nil {
			return err
		}
		o.future.Add(faults)
	}
	o.future.For = max(o.future.For, o.lasts)
	return nil
}

// rebuiltVerdict is what a start comes to.
func rebuiltVerdict(r *rebuild.Report) sim.Verdict {
	switch now := &r.Played[0]; {
	case !now.HasController:
		return sim.Inconclusive
	case now.Offline > 0 || now.Lost > 0 || now.RemoteMissing > 0 ||
		now.Next != nil && now.Next.Gone > 0:
		return sim.Violated
	case now.Next != nil && len(now.Next.Idle) > 0:
		return sim.Inconclusive
	}
	return sim.Passed
}
