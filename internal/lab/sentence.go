package lab

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/sim/schedule"
)

// effects has a clause for each kind of fault that a scene can have.
var effects = map[schedule.Kind]string{
	schedule.Kill:         "TARGET dies",
	schedule.PowerLoss:    "TARGET loses power",
	schedule.Pause:        "TARGET is paused",
	schedule.CleanRestart: "TARGET shuts down",
	schedule.Isolate:      "TARGET is cut off from all nodes and clients",
	schedule.IsolateNodes: "TARGET is cut off from the other nodes",
	schedule.Split:        "SIDE are cut off from the others",
	schedule.PartitionTwo: "TARGET loses contact with PEER",
	schedule.PartitionOne: "the messages from TARGET to PEER are dropped",
	schedule.Clog:         "the messages from TARGET to PEER are held",
	schedule.HoldMessage:  "a MESSAGE message from TARGET to PEER is held",
}

// roles has the words for the hosts that a scene does not name.
var roles = map[string]string{
	"controller": "the leader",
	"voter":      "the first follower",
	"last-voter": "the last follower",
	"any":        "the node of that event",
}

// describe returns a sentence about the faults of a run that has no title: a shortened scene, or a
// random one.
func describe(faults []schedule.Fault) string {
	if len(faults) == 0 {
		return "The rule fails in a healthy cluster."
	}
	var clauses []string
	for _, f := range faults {
		clauses = append(clauses, describeFault(f))
	}
	text := strings.Join(clauses, "; ")
	return strings.ToUpper(text[:1]) + text[1:] + "."
}

func describeFault(f schedule.Fault) string {
	start := fmt.Sprintf("at %.4g s", f.At.Seconds())
	length := fmt.Sprintf("for %.4g s", f.For.Seconds())
	if f.On != "" {
		start = "after the event " + strings.NewReplacer("@any", "", "@", " on ").Replace(f.On)
	}
	if f.Permanent {
		length = "and never returns"
	}
	effect := strings.NewReplacer(
		"TARGET", cmp.Or(roles[f.Target], f.Target), "PEER", cmp.Or(roles[f.Peer], f.Peer),
		"SIDE", strings.ReplaceAll(f.Side, ",", ", "), "MESSAGE", f.Message,
	).Replace(effects[f.Kind])
	return start + ", " + effect + " " + length
}
