package cli

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/table"
)

func (p *program) ctlState(o *ctlFlags) error {
	var s serve.State
	if err := o.ask("GET", "/state", nil, &s); err != nil {
		return err
	}
	if o.json {
		p.printJSON(s)
		return nil
	}
	wrong := "the cluster is healthy"
	if s.Wrong != "" {
		wrong = s.Wrong
	}
	clock := s.Clock.Format("2006-01-02 15:04:05 MST")
	fmt.Fprintf(p.out, "%s after %s; its clock shows %s\n\n", wrong, s.Now, clock)
	t := table.NewText(p.out)
	t.Header("broker", "address", "state")
	for _, b := range s.Brokers {
		state := b.State
		if b.Name == s.Controller {
			state += ", controller"
		}
		_ = t.Append(b.Name, b.Address, state)
	}
	_ = t.Render()
	p.printTopics(&s)
	for _, g := range s.Groups {
		fmt.Fprintf(p.out, "group %s: %s, %s\n", safetext.Line(g.ID), g.State,
			sim.Count(uint64(g.Members), "member"))
	}
	for i := range s.Faults {
		fmt.Fprintf(p.out, "fault %s: %s\n", safetext.Line(s.Faults[i].Label),
			s.Faults[i].Describe())
	}
	return nil
}

// printTopics prints those of clients.
func (p *program) printTopics(s *serve.State) {
	t, any := table.NewText(p.out), false
	t.Header("partition", "leader", "isr", "replicas", "high watermark")
	for _, topic := range s.Topics {
		if strings.HasPrefix(topic.Name, "__") {
			continue
		}
		for _, at := range topic.Partitions {
			any = true
			name := fmt.Sprintf("%s/%d", topic.Name, at.Index)
			_ = t.Append(name, at.Leader, fmt.Sprint(at.ISR), fmt.Sprint(at.Replicas), at.HighWatermark)
		}
	}
	if any {
		fmt.Fprintln(p.out)
		_ = t.Render()
	}
}

func (p *program) ctlRecords(o *ctlFlags) error {
	var r serve.Records
	if err := o.ask("GET", "/records", nil, &r); err != nil {
		return err
	}
	if o.json {
		p.printJSON(r)
		return nil
	}
	fmt.Fprintf(p.out, "%s acknowledged, %d lost\n", sim.Count(uint64(r.Acknowledged), "record"), r.Lost)
	for _, m := range r.Missing {
		fmt.Fprintf(p.out, "lost: %s/%d from offset %d, %s, acks=%s\n",
			m.Topic, m.Partition, m.Offset.Offset, sim.Count(uint64(m.Records), "record"), m.Acks)
	}
	return nil
}
