package experiments

import "slices"

// configuration is what an operator and a producer choose.
type configuration struct {
	name       string
	rf, minISR int
	unclean    bool
	acks       int
	synced     bool
}

// The names of the configurations that claims refer to.
const (
	ap         = "AP: acks=1, min ISR 1, unclean"
	cp         = "CP: acks=all, min ISR 2, clean"
	cpd        = "CP+D: the same, synced"
	oneSafe    = "acks=1, min ISR 2, clean"
	allAlone   = "acks=all, min ISR 1, clean"
	allUnclean = "acks=all, min ISR 1, unclean"
	single     = "one replica, acks=all"
)

var configurations = []configuration{
	{ap, 3, 1, true, acksOne, false},
	{cp, 3, 2, false, acksAll, false},
	{cpd, 3, 2, false, acksAll, true},
	{"acks=0", 3, 1, true, acksNone, false},
	{oneSafe, 3, 2, false, acksOne, false},
	{allAlone, 3, 1, false, acksAll, false},
	{allUnclean, 3, 1, true, acksAll, false},
	{"acks=all, min ISR 3, clean", 3, 3, false, acksAll, false},
	{single, 1, 1, false, acksAll, false},
}

func configurationsNamed(names ...string) []configuration {
	return slices.DeleteFunc(slices.Clone(configurations), func(c configuration) bool {
		return !slices.Contains(names, c.name)
	})
}

// apply gives the usual topic the configuration.
func (c configuration) apply(p *Plan) {
	t := topic("t0", c.rf, c.minISR)
	t.Unclean = c.unclean
	if c.synced {
		t.FlushMessages = 1
	}
	p.Options.Topics[0] = t
}
