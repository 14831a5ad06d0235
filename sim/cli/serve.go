package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim"
	"github.com/spf13/pflag"
)

// serveFlags are the flags of lockstep serve.
type serveFlags struct {
	brokers, port int
	seed          uint64
	speed         speed
	topics, set   []string
	model         electionrule.Model
	out           string
	attached      bool
	secured       securityFlags
	security      *security // made of secured
}

const serveUsage = `serve [FILE | LINK] [--brokers N]

Runs a simulated cluster that any Kafka client can use, until ^C or lockstep ctl stop. A schedule
file or a link of the web UI adds topics, clients and faults. The command prints one line of JSON:
"brokers" is the value for bootstrap.servers, and "control" is the address for lockstep ctl.
With --tls or --sasl, "security" has the CA file and the passwords. Under lockstep test, the cluster
belongs to the run and has its faults.

`

// speed is how fast time passes, as a flag.
type speed serve.Speed

func (s *speed) String() string { return serve.Speed(*s).String() }

func (s *speed) Type() string { return "wall|manual|N" }

// Set implements pflag.Value.
func (s *speed) Set(text string) error {
	parsed, err := serve.ParseSpeed(text)
	*s = speed(parsed)
	return err
}

func (p *program) serve(args []string) int {
	o := serveFlags{speed: speed(serve.Wall)}
	f := p.flags("serve", serveUsage)
	f.IntVar(&o.brokers, "brokers", 3, "number of brokers, 1 to 9")
	f.IntVar(&o.port, "port", 9092, "port of the first broker; the others and the control API follow. 0: free ports")
	f.Var(&o.speed, "time", "speed of simulated time: wall clock, N times as fast, or only by "+
		"lockstep ctl advance")
	f.StringArrayVar(&o.topics, "topic", nil, "create a topic, NAME or NAME:PARTITIONS")
	o.model.AddFlag(f)
	f.StringArrayVar(&o.set, "set", nil, "KEY=VALUE of every broker's server.properties")
	o.secured.define(f)
	f.Uint64Var(&o.seed, "seed", 1, "random seed of the simulated network and disks")
	f.StringVar(&o.out, "record", "", "write the recording to this file at the end; lockstep replay runs it again")
	f.BoolVar(&o.attached, "attached", false, "exit when standard input is closed, for example "+
		"because the parent process exited")
	f.Bool("json", true, "no effect: the output is always JSON")
	// The clients for Go and Java put these before the flags of their users.
	terminal.AllowOverride(f, p.err, "port", "attached")
	if code, ended := parse(f, args); ended {
		return code
	}
	s, err := o.schedule(f)
	if err == nil {
		err = checkWritable(o.out)
	}
	if err != nil {
		return p.failed(err)
	}
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(50) // this process is to be small
	}
	if o.attached {
		ctx, end := context.WithCancel(p.ctx)
		defer end()
		p.ctx = ctx
		go func() {
			_, _ = io.Copy(io.Discard, p.in)
			end()
		}()
	}
	control := runControl()
	if control == "" {
		return p.serveCluster(s, &o)
	}
	if err := p.serveAttached(control, &o, f); err != nil {
		return p.failed(err)
	}
	return exitOK
}

// schedule is the cluster to serve.
func (o *serveFlags) schedule(f *pflag.FlagSet) (*sim.Schedule, error) {
	switch {
	case f.NArg() > 1:
		return nil, errors.New("serve takes one file or link; see lockstep serve --help")
	case f.NArg() == 1 && f.Changed("brokers"):
		return nil, errors.New("--brokers cannot be used with a schedule, which specifies its " +
			"own brokers")
	case f.NArg() == 1:
		from, _, err := new(source).load(f)
		if err != nil {
			return nil, err
		}
		if len(from.Checkers) > 0 {
			return nil, fmt.Errorf("serve runs no custom checkers: remove the line \"checker %s\"",
				from.Checkers[0].Name)
		}
		s := serve.Adopt(from)
		if f.Changed("seed") {
			s.Seed = o.seed
		}
		return o.complete(s)
	}
	return o.plain()
}

// plain is the cluster to serve without a schedule file.
func (o *serveFlags) plain() (*sim.Schedule, error) {
	if o.brokers < 1 || o.brokers > 9 {
		return nil, fmt.Errorf("--brokers %d: must be between 1 and 9", o.brokers)
	}
	return o.complete(serve.Plain(o.brokers, o.seed))
}

// complete adds the settings and topics of the flags.
func (o *serveFlags) complete(s *sim.Schedule) (*sim.Schedule, error) {
	if last := o.port + s.Options.Cluster.Brokers; o.port < 0 || last > 65535 {
		return nil, fmt.Errorf("--port %d: the highest port is 65535, and the cluster needs %d", o.port, last)
	}
	if err := serve.SetProperties(s, o.properties()...); err != nil {
		return nil, fmt.Errorf("--set: %w", err)
	}
	for _, t := range o.topics {
		if err := addTopic(s, t); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// addTopic adds NAME or NAME:PARTITIONS.
func addTopic(s *sim.Schedule, text string) error {
	name, count, has := strings.Cut(text, ":")
	n := 0
	if has {
		var err error
		if n, err = strconv.Atoi(count); err != nil || n < 1 {
			return fmt.Errorf("topic %s: %q is not a number of partitions", text, count)
		}
	}
	serve.AddTopic(s, name, n)
	return nil
}

func (p *program) serveCluster(s *sim.Schedule, o *serveFlags) int {
	var err error
	if o.security, err = o.secured.open(); err != nil {
		return p.failed(err)
	}
	defer o.security.close()
	doors, l, err := openPorts(s.Options.Cluster.Brokers, o.port)
	if err != nil {
		return p.failed(err)
	}
	c, err := o.security.Start(serve.Options{Schedule: s, Doors: doors, Speed: serve.Speed(o.speed)})
	if err != nil {
		return p.failed(err)
	}
	notice := o.notice(c, s, l.Addr().String())
	remove, err := notice.Leave()
	defer remove()
	if err != nil {
		fmt.Fprintf(p.err, "lockstep: lockstep ctl needs --at %s: %v\n", notice.Control, err)
	}
	control := &http.Server{Handler: c.Control(), ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = control.Serve(l) }()
	_ = json.NewEncoder(p.out).Encode(notice)
	select {
	case <-p.ctx.Done():
	case <-c.Done():
	}
	return p.endServing(c, control, o.out)
}

func (o *serveFlags) notice(c *serve.Server, s *sim.Schedule, control string) serve.Notice {
	return serve.Notice{
		Brokers: strings.Join(c.Brokers(), ","), Control: "http://" + control,
		Seed: s.Seed, Time: o.speed.String(), PID: os.Getpid(),
		Security: o.security.Access(o.security.caFile),
	}
}

// endServing stops the cluster, and writes what was recorded.
func (p *program) endServing(c *serve.Server, control *http.Server, out string) int {
	recording, err := c.Stop()
	shutDown(control)
	if err == nil && out != "" {
		err = writeRecording(out, recording.String())
	}
	if err != nil {
		return p.failed(err)
	}
	return exitOK
}

// properties returns the settings of --model, and after them those of --set, which win.
func (o *serveFlags) properties() []string { return append(o.model.Properties(o.set...), o.set...) }
