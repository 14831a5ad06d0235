package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/base/platform"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/spf13/pflag"
)

// ctlFlags are the flags of lockstep ctl.
type ctlFlags struct {
	ctx     context.Context // of the program
	at      string
	json    bool
	fault   serve.Fault
	lasts   time.Duration
	wait    serve.Condition
	timeout time.Duration
	args    []string // after the verb
}

const ctlUsage = `ctl VERB [ARGUMENTS]

  state                        print the current brokers, topics, groups and faults
  records                      count the acknowledged records, and list the lost ones
  kill|power-loss|freeze NODE  inject this or any other fault of lockstep faults, until heal;
                               NODE is n1, controller or leader:TOPIC/0
  cut NODE PEER                partition two hosts; clients is the host of all clients
  store-down [NODE]            fail the object store of tiered storage, for all brokers or one
  stall-client|cut-client|zombie-client CLIENT-ID
                               hold or close the connections of one application instance
  fail-request API ERROR       fail the next request, as in Produce NOT_ENOUGH_REPLICAS
  delay-request API 5s         have the next request reach the broker late
  lose-response API            apply the next request, and close the connection
  lose-request API             close the connection before the broker sees the next request
  throttle-request API 2s      give the next response a throttle time
  evict-member API             remove the next request's member from its group first
  hide-leader|hide-broker|hide-brokers|hide-topic
                               have the next Metadata response lack that
  count-requests API           only count requests
  hits LABEL                   print how many requests such a fault has hit
  wait hits LABEL              wait until it has hit --count requests
  heal [NODE|CLIENT-ID|LABEL]  end faults and start killed nodes; without an argument, all
  restart NODE                 kill a broker and start it at once
  move-leader TOPIC/0          make another broker the partition's leader
  wait well|leader|isr|group|committed [TOPIC/0]
                               wait for a condition; well means that the cluster is healthy
  advance 30s                  let simulated time pass at once; timeouts expire
  jump 168h                    move the wall clocks of all brokers, for retention and expiry
  speed wall|manual|N          set the speed of simulated time
  record FILE                  write the run so far; lockstep replay FILE runs it again
  stop                         stop the cluster

`

func (p *program) ctl(args []string) int {
	o := ctlFlags{ctx: p.ctx}
	f := p.ctlFlags(&o)
	if code, ended := parse(f, args); ended {
		return code
	}
	if f.NArg() == 0 {
		return p.failed(errors.New("ctl needs a verb; see lockstep ctl --help"))
	}
	o.args, o.fault.For, o.wait.Timeout = f.Args()[1:], serve.Duration(o.lasts), serve.Duration(o.timeout)
	do, err := o.command(f.Arg(0))
	if err == nil {
		err = o.find()
	}
	if err == nil {
		err = do(p, &o)
	}
	switch {
	case err != nil && p.interrupted():
		return exitInterrupted
	case err != nil:
		return p.failed(err)
	}
	return exitOK
}

func (p *program) ctlFlags(o *ctlFlags) *pflag.FlagSet {
	f := p.flags("ctl", ctlUsage)
	f.StringVar(&o.at, "at", os.Getenv("LOCKSTEP_CONTROL"), "address of the cluster's control "+
		"API. Default: $LOCKSTEP_CONTROL, or the only running cluster")
	f.DurationVar(&o.lasts, "for", 0, "for a fault: its duration in simulated time. Default: "+
		"until heal")
	f.Int64Var(&o.fault.Size, "size", 0, "for a fault: its size, as lockstep faults describes it")
	f.StringVar(&o.fault.Label, "label", "", "for a fault: its name")
	f.StringVar(&o.wait.Node, "node", "", "for wait leader: the broker that must be the leader")
	f.StringVar(&o.wait.Group, "group", "", "for wait group and wait committed: the consumer group")
	f.IntVar(&o.wait.Count, "count", 0, "for wait: the number of replicas, members or hits. "+
		"For a fault of requests: how many it hits, or -1 for all")
	f.StringVar(&o.fault.Client, "client", "", "for a fault of requests: only those of this "+
		"client id; a final * matches any rest")
	f.StringVar(&o.fault.Topic, "topic", "", "for a fault of requests: only those that name "+
		"this topic")
	f.BoolVar(&o.fault.Applied, "applied", false, "for fail-request: the broker applies the "+
		"request before the client gets the error")
	f.Int64Var(&o.wait.Offset, "offset", 0, "for wait committed: the lowest acceptable offset")
	f.DurationVar(&o.timeout, "timeout", time.Minute, "for wait: the timeout in simulated time")
	f.BoolVar(&o.json, "json", false, "print the result as JSON")
	return f
}

// command finds what a verb does.
func (o *ctlFlags) command(said string) (func(*program, *ctlFlags) error, error) {
	commands := map[string]struct {
		least, most int // arguments
		do          func(*program, *ctlFlags) error
	}{
		"state": {0, 0, (*program).ctlState}, "records": {0, 0, (*program).ctlRecords},
		"heal": {0, 1, (*program).ctlHeal}, "restart": {1, 1, (*program).ctlRestart},
		"move-leader": {1, 1, (*program).ctlMoveLeader},
		"wait":        {1, 2, (*program).ctlWait}, "record": {1, 1, (*program).ctlRecord}, "stop": {0, 0, (*program).ctlStop},
		"hits":    {1, 1, (*program).ctlHits},
		"advance": {1, 1, turn("advance")}, "jump": {1, 1, turn("jump")}, "speed": {1, 1, turn("speed")},
	}
	c, known := commands[said]
	verb := said
	switch verb { // as people say it
	case "freeze":
		verb = "pause"
	case "cut":
		verb = "partition"
	}
	if kind, err := sim.ParseKind(verb); err == nil {
		o.fault.Kind = verb
		c.do, c.least, c.most = (*program).ctlStrike, 1, 1
		switch {
		case kind.HasPeer():
			c.least, c.most = 2, 2
		case kind.Row().On.String() == "the cluster":
			c.least, c.most = 0, 0
		case kind.Has(schedule.FailsStore):
			c.least = 0
		}
	} else if o.fault.Kind = verb; o.fault.IsOfClient() {
		n := len(o.clientFaultArguments(new(string)))
		c.do, c.least, c.most = (*program).ctlClientFault, n, n
	} else if !known {
		return nil, fmt.Errorf("ctl has no verb %q, and there is no such fault; see lockstep ctl --help and lockstep faults", said)
	}
	if n := len(o.args); n < c.least || n > c.most {
		return nil, fmt.Errorf("%s takes %s, not %d; see lockstep ctl --help", said, arguments(c.least, c.most), n)
	}
	return c.do, nil
}

func arguments(least, most int) string {
	if least == most {
		return sim.Count(uint64(least), "argument")
	}
	return fmt.Sprintf("%d or %d arguments", least, most)
}

// find finds the cluster if only one runs.
func (o *ctlFlags) find() error {
	if o.at != "" {
		if !strings.Contains(o.at, "://") {
			o.at = "http://" + o.at
		}
		return nil
	}
	var running []string
	for _, n := range serve.Notices() {
		client := http.Client{Timeout: time.Second}
		resp, err := client.Get(n.Control + "/openapi.json")
		switch {
		case err == nil:
			resp.Body.Close()
			running = append(running, n.Control)
		case platform.IsRefused(err):
			n.Remove() // it was killed
		}
	}
	switch len(running) {
	case 0:
		return errors.New("no cluster is running; start one with lockstep serve")
	case 1:
		o.at = running[0]
		return nil
	}
	return fmt.Errorf("%d clusters are running; choose one with --at: %s", len(running), strings.Join(running, ", "))
}

// ask sends a request to the control API, and has out take its answer.
func (o *ctlFlags) ask(method, path string, body, out any) error {
	var sent io.Reader
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return err
		}
		sent = bytes.NewReader(text)
	}
	req, err := http.NewRequestWithContext(o.ctx, method, strings.TrimSuffix(o.at, "/")+path, sent)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return fmt.Errorf("no cluster responds at %s (from --at or $LOCKSTEP_CONTROL); "+
			"lockstep serve prints the address as \"control\": %w", o.at, errors.Unwrap(err))
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		var failed struct{ Error string }
		if json.Unmarshal(text, &failed) != nil || failed.Error == "" {
			failed.Error = resp.Status
		}
		return errors.New(failed.Error)
	}
	if s, isText := out.(*string); isText {
		*s = string(text)
		return nil
	}
	return json.Unmarshal(text, out)
}

func (p *program) ctlStrike(o *ctlFlags) error {
	if len(o.args) > 0 {
		o.fault.Target = o.args[0]
	}
	if len(o.args) > 1 {
		o.fault.Peer = o.args[1]
	}
	kind, err := sim.ParseKind(o.fault.Kind)
	isPartition := strings.Contains(o.fault.Target, "/") && !strings.Contains(o.fault.Target, ":")
	if err == nil && kind.Row().On.String() == "a partition" && isPartition {
		o.fault.Target = "leader:" + o.fault.Target
	}
	return p.ctlBegin(o)
}

// ctlBegin injects the fault that the arguments describe.
func (p *program) ctlBegin(o *ctlFlags) error {
	var begun serve.Fault
	if err := o.ask("POST", "/faults", o.fault, &begun); err != nil {
		return err
	}
	if o.json {
		p.printJSON(begun)
		return nil
	}
	if begun.Kind == "reset" { // is over
		fmt.Fprintln(p.out, begun.Describe())
		return nil
	}
	fmt.Fprintf(p.out, "%s: lockstep ctl heal %s ends it\n", begun.Describe(), safetext.Line(begun.Label))
	return nil
}

func (p *program) ctlHeal(o *ctlFlags) error {
	var healed []serve.Fault
	path := "/faults"
	if len(o.args) > 0 {
		path += "?of=" + url.QueryEscape(o.args[0])
	}
	if err := o.ask("DELETE", path, nil, &healed); err != nil {
		return err
	}
	if o.json {
		p.printJSON(healed)
		return nil
	}
	for i := range healed {
		fmt.Fprintf(p.out, "over: %s\n", healed[i].Describe())
	}
	return nil
}

// done tells that an order that has no answer was carried out.
func (p *program) done(o *ctlFlags, err error) error {
	if err == nil && o.json {
		p.printJSON(struct{}{})
	}
	return err
}

func (p *program) ctlRestart(o *ctlFlags) error {
	return p.done(o, o.ask("POST", "/restart", map[string]string{"node": o.args[0]}, &struct{}{}))
}

func (p *program) ctlMoveLeader(o *ctlFlags) error {
	return p.done(o, o.ask("POST", "/move-leader", map[string]string{"partition": o.args[0]}, &struct{}{}))
}

// turn changes the time.
func turn(what string) func(*program, *ctlFlags) error {
	return func(p *program, o *ctlFlags) error {
		if what != "speed" {
			if err := new(serve.Duration).UnmarshalText([]byte(o.args[0])); err != nil {
				return err
			}
		}
		return p.done(o, o.ask("POST", "/time", map[string]string{what: o.args[0]}, &struct{}{}))
	}
}

func (p *program) ctlWait(o *ctlFlags) error {
	if o.wait.For = o.args[0]; len(o.args) > 1 {
		o.wait.Partition = o.args[1]
	}
	if o.wait.For == "hits" {
		o.wait.Fault, o.wait.Partition = o.wait.Partition, ""
	}
	if o.wait.Group == "" && (o.wait.For == "group" || o.wait.For == "committed") {
		return fmt.Errorf("wait %s needs --group ID", o.wait.For)
	}
	return p.done(o, o.ask("POST", "/wait", o.wait, &struct{}{}))
}

func (p *program) ctlRecord(o *ctlFlags) error {
	var text string
	if err := o.ask("GET", "/recording", nil, &text); err != nil {
		return err
	}
	return p.done(o, writeRecording(o.args[0], text))
}

func (p *program) ctlStop(o *ctlFlags) error {
	var text string
	return p.done(o, o.ask("POST", "/stop", nil, &text))
}
