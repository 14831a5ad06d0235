package verdict

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// otherTiming is the variant that differs from the configuration only in fast fail-over.
const otherTiming = 1

// Timing is what a killed broker costs with the other value of broker.fast.failover.enable.
type Timing struct {
	FastFailover bool   `json:"fastFailover"` // of these runs; the table has the opposite
	Text         string `json:"text"`         // for people
	Row          Row    `json:"process"`
}

// readFailover chooses the timing. A file without the key may be Apache Kafka's, so lockstepd's
// default does not apply.
func (a *answer) readFailover() error {
	const key = config.KeyFastFailover
	if nodes := a.of(controllers); len(nodes) > 0 && nodes[0].given[key] != "" {
		a.out.Setup.FastFailover = strings.EqualFold(nodes[0].value(key), "true")
		a.use(key, nodes[0].value(key), nodes[0].given[key])
	}
	return nil
}

// timing is nil until a run with the other timing is done.
func (p *Plan) timing() *Timing {
	t := &Timing{FastFailover: p.variants[otherTiming].setup.FastFailover, Row: p.row(otherTiming, Process)}
	if t.Row.Runs == 0 {
		return nil
	}
	table, other := "lockstepd's fast fail-over", "Apache Kafka's timing"
	if t.FastFailover {
		table, other = other, table
	}
	t.Text = fmt.Sprintf("The table has %s. With %s (%s=%t) a killed broker stops writes for %s.",
		table, other, config.KeyFastFailover, t.FastFailover, t.Row.Writes.Text)
	return t
}
