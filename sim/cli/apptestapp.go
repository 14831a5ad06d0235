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
	inputs, outputs, samples, headers []string
	exits, warnings                   string
	own                               *pflag.FlagSet
}

func (o *appFlags) define(all *pflag.FlagSet) {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.SortFlags = false
	f.StringVar(&o.App, "app", "", "shell `command` that starts one instance of the application")
	f.IntVar(&o.Instances, "instances", 1, "number of instances")
	f.StringArrayVar(&o.inputs, "input", nil, "`topic` that the application reads, NAME or "+
		"NAME:PARTITIONS; may be repeated. - is its standard input, and 'POST /orders' is an HTTP "+
		"request to $PORT, which a 2xx response acknowledges")
	f.BoolVar(&o.Join, "join", false, "write each id to every input topic, and not to one of them")
	f.StringArrayVar(&o.headers, "header", nil, "`header` of the HTTP requests, 'Name: value'")
	f.StringArrayVar(&o.outputs, "output", nil, "`topic` that must get each record; may be "+
		"repeated. 'a|b' means one of these, and - is the standard output")
	f.StringSliceVar(&o.Groups, "group", nil, "consumer `groups` whose commits count. Default: all "+
		"that commit on an input")
	f.StringVar((*string)(&o.Expect), "expect", string(apprun.AtLeastOnce), "`guarantee` for each "+
		"input record: exactly-once, at-least-once or at-most-once")
	f.BoolVar(&o.Ordered, "ordered", false, "the records of an input partition must keep their order")
	f.StringVar(&o.Check, "check", "", "shell `command` that checks the result after each run; "+
		"$LOCKSTEP_INPUT is a file with the input")
	f.StringArrayVar(&o.samples, "sample", nil, "`file` or TOPIC=FILE with an input record in each "+
		"line: the output of kcat -J, or VALUE, or KEY, a tab and VALUE, with {id}, {number} or "+
		`{uuid}, and \xNN for any byte`)
	f.IntVar(&o.Records, "records", 100, "number of input records; faults add some")
	f.StringVar(&o.exits, "exits", "restart", "`effect` of an instance that exits by itself: "+
		"restart or fail")
	f.StringVar(&o.warnings, "warnings", "print", "`effect` of a warning about the application, "+
		"such as an offset reset or a shutdown that hangs: print or fail")
	f.Var((*duration)(&o.StuckAfter), "stuck-after", "time without progress and faults after which "+
		"the application is stuck; up to four times as long on a busy machine. Default: 75s, plus "+
		"its longest group or transaction timeout if a fault may have to wait for that")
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
	if err := o.addInputs(cluster); err != nil {
		return err
	}
	for _, text := range splitAtCommas(o.outputs) {
		var output apprun.Output
		for topic := range strings.SplitSeq(text, "|") {
			if strings.TrimSpace(topic) == "" {
				return fmt.Errorf("--output %s: a topic is missing", text)
			}
			output = append(output, cluster.addAppTopic(strings.TrimSpace(topic)))
		}
		o.Outputs = append(o.Outputs, output)
	}
	switch o.ExitFails, o.WarningsFail = o.exits == "fail", o.warnings == "fail"; {
	case !o.WarningsFail && o.warnings != "print":
		return fmt.Errorf("--warnings %s: must be print or fail", o.warnings)
	case !o.ExitFails && o.exits != "restart":
		return fmt.Errorf("--exits %s: must be restart or fail", o.exits)
	case o.Outputs == nil && (o.own.Changed("expect") || o.Ordered):
		return errors.New("--expect and --ordered need --output: a topic, or - for a consumer " +
			"that prints its records")
	}
	for _, file := range slices.DeleteFunc(o.samples, func(file string) bool { return file == "" }) {
		if err := o.Samples.Read(file, o.Inputs); err != nil {
			return fmt.Errorf("--sample: %w", err)
		}
	}
	return o.Validate()
}

func (o *appFlags) addInputs(cluster *serveFlags) (err error) {
	for _, text := range o.inputs {
		switch {
		case !apprun.IsRequest(text):
			for _, topic := range splitAtCommas([]string{text}) {
				o.Inputs = append(o.Inputs, cluster.addAppTopic(strings.TrimSpace(topic)))
			}
		case o.Request != nil:
			return errors.New("--input takes only one request")
		default:
			if o.Request, err = apprun.ParseRequest(text, o.headers); err != nil {
				return err
			}
		}
	}
	if o.headers != nil && o.Request == nil {
		return errors.New("--header needs a request as the input, such as --input 'POST /orders'")
	}
	return nil
}

func splitAtCommas(values []string) []string {
	return strings.FieldsFunc(strings.Join(values, ","), func(r rune) bool { return r == ',' })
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
