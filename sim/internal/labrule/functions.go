package labrule

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/rules"
	"github.com/lockstep/lockstep/internal/base/sandbox"
	"github.com/lockstep/lockstep/sim/schedule"
)

// parameters are those of each function that replaces a rule.
var parameters = map[string][]string{
	"commit":   {"leader", "followers", "min_isr"},
	"elect":    {"replicas"},
	"truncate": {"log", "leader"},
	"vote":     {"candidate", "own"},
}

// compile compiles a student's code, and checks the parameters of the rules that it defines.
func compile(code string) (*sandbox.Program, *sandbox.Error) {
	p, err := sandbox.Compile(code)
	if err != nil {
		return nil, err
	}
	hasRule := false
	for _, f := range p.Functions {
		names, isRule := parameters[f.Name]
		if hasRule = hasRule || isRule; isRule && f.Params != len(names) {
			return nil, &sandbox.Error{Line: f.Line, Text: fmt.Sprintf(
				"the function must begin with def %s(%s):", f.Name, strings.Join(names, ", "))}
		}
	}
	if !hasRule {
		return nil, &sandbox.Error{Text: "the code defines none of commit, elect, truncate and vote"}
	}
	return p, nil
}

// node makes the calls of one node.
type node struct {
	*Runner
	id int32
}

func (r *Runner) rulesOf(id int32) (all rules.Rules) {
	n := node{r, id}
	for _, f := range r.program.Functions {
		switch f.Name {
		case "commit":
			all.Commit = n.commit
		case "elect":
			all.Elect = n.elect
		case "truncate":
			all.Truncate = n.truncate
		case "vote":
			all.Vote = n.vote
		}
	}
	return all
}

// call runs a function. The value is nil if the call has failed, or its result is no scalar.
func (n node) call(function string, args ...[]byte) (*Call, json.RawMessage) {
	c := &Call{At: n.cluster.World.Now(), Host: schedule.NodeName(n.id), Function: function}
	if n.hasFailed {
		return c, nil // the run ends with this turn
	}
	for i, name := range parameters[function] {
		c.Args = append(c.Args, Arg{name, args[i]})
	}
	n.report.Calls++
	out := n.program.Call(function, list(args))
	n.last, c.Result, c.Line, c.Printed = c, out.Text, out.Line, out.Printed
	if n.Called != nil {
		n.Called(c)
	}
	if out.Error != nil {
		c.Line = out.Error.Line
		n.reject(c, out.Error)
	}
	return c, out.Value
}

func list(items [][]byte) []byte {
	return slices.Concat([]byte("["), bytes.Join(items, []byte(",")), []byte("]"))
}

func (n node) outOfRange(c *Call, format string, args ...any) {
	text := fmt.Sprintf("%s returned %s, but it must return %s",
		c.Function, c.Result, fmt.Sprintf(format, args...))
	n.reject(c, &sandbox.Error{Line: c.Line, Text: text})
}

// offset returns a result that is an offset up to end, or else fallback.
func (n node) offset(c *Call, value json.RawMessage, end, fallback int64) int64 {
	offset := int64(-1)
	if json.Unmarshal(value, &offset) != nil || offset < 0 || offset > end {
		n.outOfRange(c, "a whole number from 0 to the log's end offset, %d", end)
		return fallback
	}
	return offset
}

func (n node) commit(leader rules.Log, followers []rules.Follower, minISR int) int64 {
	var all [][]byte
	for _, f := range followers {
		all = append(all, fmt.Appendf(nil, `{"id":%d,"end_offset":%d,"in_isr":%t,"lag_ms":%d}`,
			f.ID, f.EndOffset, f.InISR, f.Lag.Milliseconds()))
	}
	c, value := n.call("commit",
		fmt.Appendf(nil, `{"id":%d,"end_offset":%d,"high_watermark":%d}`,
			n.id, leader.EndOffset, leader.HighWatermark),
		list(all), fmt.Append(nil, minISR))
	return n.offset(c, value, leader.EndOffset, 0)
}

// elect passes the replicas in the order of their ids. The assignment's order would tell the rule
// which one has led first.
func (n node) elect(replicas []rules.Replica) int32 {
	slices.SortFunc(replicas, func(a, b rules.Replica) int { return cmp.Compare(a.ID, b.ID) })
	var all [][]byte
	for _, r := range replicas {
		all = append(all, fmt.Appendf(nil, `{"id":%d,"alive":%t,"in_isr":%t,"in_elr":%t}`,
			r.ID, r.Alive, r.InISR, r.InELR))
	}
	c, value := n.call("elect", list(all))
	for _, r := range replicas {
		switch {
		case string(value) != fmt.Sprint(r.ID):
		case r.Alive:
			n.onElected(r, c)
			return r.ID
		default:
			n.outOfRange(c, "a replica that is alive, and broker %d is not", r.ID)
		}
	}
	if string(value) != "null" {
		n.outOfRange(c, "the id of a replica that is alive, or None")
	}
	return -1
}

func (n node) truncate(own rules.Log, epochs []rules.Epoch, leader rules.End) int64 {
	var all [][]byte
	for _, e := range epochs {
		all = append(all, fmt.Appendf(nil, `{"epoch":%d,"start_offset":%d,"end_offset":%d}`,
			e.Epoch, e.StartOffset, e.EndOffset))
	}
	c, value := n.call("truncate",
		fmt.Appendf(nil, `{"end_offset":%d,"high_watermark":%d,"epochs":%s}`,
			own.EndOffset, own.HighWatermark, list(all)),
		fmt.Appendf(nil, `{"epoch":%d,"end_offset":%d}`, leader.Epoch, leader.Offset))
	offset := n.offset(c, value, own.EndOffset, own.EndOffset)
	n.onTruncation(own, offset, c)
	return offset
}

func (n node) vote(candidateID int32, candidate, own rules.End) bool {
	const format = `{"id":%d,"last_epoch":%d,"end_offset":%d}`
	c, value := n.call("vote",
		fmt.Appendf(nil, format, candidateID, candidate.Epoch, candidate.Offset),
		fmt.Appendf(nil, format, n.id, own.Epoch, own.Offset))
	switch string(value) {
	case "true":
		n.votes[candidateID] = c
		return true
	case "false":
	default:
		n.outOfRange(c, "True or False")
	}
	return false
}
