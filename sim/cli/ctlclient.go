package cli

import (
	"fmt"
	"net/url"

	"github.com/lockstep/lockstep/serve"
)

// clientFaultArguments are where the arguments of a fault of serve.ClientKinds belong.
func (o *ctlFlags) clientFaultArguments(delay *string) []*string {
	switch f := &o.fault; f.Kind {
	case serve.FailRequest:
		return []*string{&f.API, &f.Error}
	case serve.DelayRequest, serve.ThrottleRequest:
		return []*string{&f.API, delay}
	case serve.LoseResponse, serve.CountRequests, serve.LoseRequest, serve.EvictMember:
		return []*string{&f.API}
	case serve.HideLeader, serve.HideBroker, serve.HideBrokers, serve.HideTopic:
		return nil
	default:
		return []*string{&f.Client}
	}
}

func (p *program) ctlClientFault(o *ctlFlags) error {
	delay := "0s"
	for i, argument := range o.clientFaultArguments(&delay) {
		*argument = o.args[i]
	}
	if err := o.fault.Delay.UnmarshalText([]byte(delay)); err != nil {
		return err
	}
	o.fault.Count = o.wait.Count
	return p.ctlBegin(o)
}

func (p *program) ctlHits(o *ctlFlags) error {
	var count struct {
		Hits int `json:"hits"`
	}
	if err := o.ask("GET", "/hits?of="+url.QueryEscape(o.args[0]), nil, &count); err != nil {
		return err
	}
	if o.json {
		p.printJSON(count)
	} else {
		fmt.Fprintln(p.out, count.Hits)
	}
	return nil
}
