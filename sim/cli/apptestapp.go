package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/internal/apptest/apprun"
	"github.com/spf13/pflag"
)

// appFlags are the flags of lockstep test that describe an application.
type appFlags struct {
	apprun.Options
	sample, exits string
	own           *pflag.FlagSet
}

func (o *appFlags) define(all *pflag.FlagSet) {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.SortFlags = false
	f.StringVar(&o.App, "app", "", "shell `command` that starts one instance of the application")
	f.IntVar(&o.Instances, "instances", 1, "number of instances")
	f.StringVar(&o.Input, "input", "", "`topic` that the application reads, NAME or "+
		"NAME:PARTITIONS; - is its standard input")
	f.StringVar(&o.Output, "output", "", "`topic` that the application writes; - is its standard "+
		"output")
	f.StringVar((*string)(&o.Expect), "expect", string(apprun.AtLeastOnce), "`guarantee` for each "+
		"input record: exactly-once, at-least-once or at-most-once")
	f.BoolVar(&o.Ordered, "ordered", false, "the records of an input partition must keep their order")
	f.StringVar(&o.Check, "check", "", "shell `command` that checks the result after each run; "+
		"$LOCKSTEP_INPUT is a file with the input")
	f.StringVar(&o.sample, "sample", "", "`file` with an input record in each line: VALUE, or KEY, "+
		"a tab and VALUE, with {id} or {number}")
	f.IntVar(&o.Records, "records", 100, "number of input records; faults add some")
	f.StringVar(&o.exits, "exits", "restart", "`effect` of an instance that exits by itself: "+
		"restart or fail")
	f.Var((*duration)(&o.StuckAfter), "stuck-after", "time without progress and faults after which "+
		"the application is stuck. Default: 75s plus its longest group or transaction timeout")
	o.own = f
	all.AddFlagSet(f)
}

func (o *appFlags) isUsed() bool { return o.own.Changed("app") }

// complete validates the flags, and adds the application's topics to those of --topic.
func (o *appFlags) complete(cluster *serveFlags) (err error) {
	if !o.isUsed() {
		o.own.VisitAll(func(f *pflag.Flag) {
			if f.Changed {
				err = fmt.Errorf("--%s needs --app", f.Name)
			}
		})
		return err
	}
	for _, topic := range []*string{&o.Input, &o.Output} {
		*topic = cluster.addAppTopic(*topic)
	}
	switch o.ExitFails = o.exits == "fail"; {
	case !o.ExitFails && o.exits != "restart":
		return fmt.Errorf("--exits %s: must be restart or fail", o.exits)
	case o.Output == "" && (o.own.Changed("expect") || o.Ordered):
		return errors.New("--expect and --ordered need --output: a topic, or - for a consumer " +
			"that prints its records")
	case o.sample != "":
		if o.Samples, err = apprun.ReadSamples(o.sample); err != nil {
			return fmt.Errorf("--sample: %w", err)
		}
	}
	return o.Validate()
}

// addAppTopic creates NAME or NAME:PARTITIONS, unless --topic does. It returns the name.
func (o *serveFlags) addAppTopic(text string) (name string) {
	name, _, hasCount := strings.Cut(text, ":")
	isListed := slices.ContainsFunc(o.topics, func(listed string) bool {
		return strings.HasPrefix(listed+":", name+":")
	})
	switch {
	case text == "" || text == apprun.Standard || isListed && !hasCount:
	case hasCount:
		o.topics = append(o.topics, text)
	default:
		o.topics = append(o.topics, name+":3")
	}
	return name
}

// testApp is the application of lockstep test --app.
type testApp struct {
	options *apprun.Options
	cluster serveFlags
}

// run implements appfuzz.Test.
func (a *testApp) run(ctx context.Context, t appfuzz.Trial) (appfuzz.Outcome, error) {
	app := apprun.New(a.options, t)
	t.Observer = app.Observer()
	return withCluster(a.cluster, t, func(r *testRun) (appfuzz.Outcome, error) {
		return app.Do(ctx, &apprun.Cluster{
			Server: r.main.server, Security: a.cluster.security.Security, Env: r.environment,
		})
	})
}
