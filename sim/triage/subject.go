package triage

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/exchange"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/trace"
)

// subject is what a violation is about. It comes from the violation's text, so that it works for
// custom checkers, too.
type subject struct {
	partition   string   // "" if it is none
	partitions  []string // all that the text names
	offset      int64    // of the record; -1 if it is none
	others      []int64
	group       string
	producerIDs []int64
	batches     []string            // those at the offsets, as exchange.DescribeBatch has them
	moments     []scheduler.Instant // events near these are the more relevant
	named       []scheduler.Instant // the times in the text, which has whole milliseconds

	transactions map[string]bool // ids that the text names, or its producers or its group use
	names        map[string]bool // of topics, members, keys and so on, and values as "offset=7"
	suspects     map[int32]bool  // the nodes and clients that the text names
	nodes        map[int32]bool  // that host the partition, or coordinate or join the group
	turns        map[uint64]bool // in which the partition, the group or a transaction changed
}

var (
	recordIn  = regexp.MustCompile(`([A-Za-z_][\w.-]*-\d+)@(\d+)`)
	groupIn   = regexp.MustCompile(`\bgroup ([\w.-]*\w)`)
	instantIn = regexp.MustCompile(`\b(\d+\.\d{3}) s\b`)
	wordIn    = regexp.MustCompile(`[\w.-]*\w`)
	numberIn  = regexp.MustCompile(`(to |record \d+ of )?\b([a-z]+) (\d+)\b`)
	quorumIn  = regexp.MustCompile(`^P4 |\b(quorum|voters?)\b`)
)

// roles are the words before the id of a node.
var roles = []string{"broker", "controller", "coordinator", "follower", "leader", "node", "voter"}

// aim finds what the violation is about.
func (c *cone) aim(v *run.Violation) {
	c.violation, c.leftDisk = v, map[int32]bool{}
	c.subject = subject{offset: -1, moments: []scheduler.Instant{c.entries[c.violationEntry].T},
		transactions: map[string]bool{}, names: map[string]bool{},
		suspects: map[int32]bool{}, nodes: map[int32]bool{}, turns: map[uint64]bool{}}
	for _, m := range instantIn.FindAllStringSubmatch(v.Error(), -1) {
		if d, err := time.ParseDuration(m[1] + "s"); err == nil {
			c.named = append(c.named, scheduler.Instant(d))
		}
	}
	c.moments = append(c.moments, c.named...)
	c.aimAtNames(v)
	c.aimAtNumbers(v)
	if c.group == "" || v.Promise != "P7" { // else the partition's replicas are beside the point
		c.aimAtPartition(v.Text)
	}
	c.aimAtBatches()
	c.aimAtParticipants()
}

// aimAtNames finds the words of a violation that name something in the run.
func (c *cone) aimAtNames(v *run.Violation) {
	words, groups := wordIn.FindAllString(v.Text, -1), groupIn.FindAllStringSubmatch(v.Text, -1)
	for _, word := range words {
		if slices.ContainsFunc(c.entries, func(e trace.Entry) bool { return e.Partition == word }) {
			c.partitions = append(c.partitions, word)
		}
	}
	for _, x := range c.exchanges.All {
		m := x.Request
		for _, g := range groups {
			if slices.Contains(m.Groups, g[1]) {
				c.group = g[1]
			}
		}
		if slices.Contains(words, m.TransactionalID) && c.isAboutTransactions() {
			c.transactions[m.TransactionalID] = true
		}
		if slices.Contains(words, run.HostName(c.options, x.Client)) {
			c.suspects[x.Client] = true
		}
		for _, name := range m.Names {
			c.names[name] = slices.Contains(words, name) && strings.ContainsFunc(name, unicode.IsLetter)
		}
	}
}

// aimAtNumbers finds the nodes, producer ids and other values that a violation names.
func (c *cone) aimAtNumbers(v *run.Violation) {
	for _, m := range numberIn.FindAllStringSubmatch(v.Text, -1) {
		n, _ := strconv.ParseInt(m[3], 10, 64)
		switch {
		case slices.Contains(roles, m[2]):
			c.suspects[int32(n)] = true
		case m[2] != "producer":
			c.names[m[2]+"="+m[3]] = true
		case m[1] == "": // "to producer 1" and "record 8 of producer 1" name a client
			c.producerIDs = append(c.producerIDs, n)
		}
	}
}

func (c *cone) aimAtPartition(text string) {
	for _, m := range recordIn.FindAllStringSubmatch(text, -1) {
		offset, _ := strconv.ParseInt(m[2], 10, 64)
		if c.partition == "" {
			c.partition, c.offset = m[1], offset
		} else if m[1] == c.partition {
			c.others = append(c.others, offset)
		}
	}
	if c.partition == "" && len(c.partitions) == 0 && quorumIn.MatchString(text) {
		c.partitions = []string{event.MetadataPartition.String()}
	}
	if c.partition == "" && len(c.partitions) > 0 {
		c.partition = c.partitions[0]
	}
}

// aimAtBatches finds the batches at the violation's offsets, and the ends of their transactions.
func (c *cone) aimAtBatches() {
	isOpen := map[int64]bool{} // by producer id
	for i := range c.entries {
		e, d := &c.entries[i], &c.details[i]
		switch {
		case e.Kind != "appended" || !c.isOurs(e):
		case c.holds(e):
			c.moments = append(c.moments, e.T)
			if d.batch != "" {
				c.batches, c.producerIDs = append(c.batches, d.batch), append(c.producerIDs, d.producerID)
				isOpen[d.producerID] = !d.isMarker
			}
		case d.isMarker && isOpen[d.producerID]:
			c.moments, isOpen[d.producerID], d.endsOurs = append(c.moments, e.T), false, true
		}
	}
	for _, x := range c.exchanges.All {
		if p := x.Request.Find(c.partition); p != nil && p.Batch != "" && c.isLast(x) {
			c.batches, c.producerIDs = append(c.batches, p.Batch), append(c.producerIDs, p.ProducerID)
		}
	}
}

// aimAtParticipants finds the transactions, the nodes and the turns that the subject has led to.
func (c *cone) aimAtParticipants() {
	for _, x := range c.exchanges.All {
		m, p := x.Request, x.Request.Find(c.partition)
		isWriter := p != nil && (slices.Contains(c.producerIDs, p.ProducerID) ||
			len(c.batches) == 0 && c.isAboutTransactions())
		if m.TransactionalID != "" && (isWriter || c.isOfGroup(x)) {
			c.transactions[m.TransactionalID] = true
		}
		if c.isOfGroup(x) {
			c.nodes[x.Client], c.turns[x.Turn] = true, true
		}
	}
	for i := range c.entries {
		e := &c.entries[i]
		if c.isOurs(e) && e.Kind == "recovered" || c.isOurGroup(e) {
			c.nodes[e.Node] = true
		}
		if c.isOurs(e) && (trace.IsNews(e) || e.Kind == "appended" && c.holds(e)) ||
			c.isOurGroup(e) || e.Seq == c.lastTurn && e.Seq != 0 {
			c.turns[e.Seq] = true
		}
	}
}

// shownPartition is the first of the violation's partitions that an exchange has, or empty.
func (s *subject) shownPartition(x *exchange.Exchange) string {
	for _, p := range append([]string{s.partition}, s.partitions...) {
		if x.Request.Find(p) != nil || x.Response.Find(p) != nil {
			return p
		}
	}
	return ""
}

func (s *subject) isOfGroup(x *exchange.Exchange) bool {
	return s.group != "" && slices.Contains(x.Request.Groups, s.group)
}

// isCovered reports whether a part has one of the violation's offsets. p may be nil.
func (s *subject) isCovered(p *exchange.Part) bool { return p != nil && s.covers(p.From, p.To) }

// covers reports whether the violation names one of the offsets from, up to to.
func (s *subject) covers(from, to int64) bool {
	in := func(offset int64) bool { return offset >= 0 && from <= offset && offset < to }
	return in(s.offset) || slices.ContainsFunc(s.others, in)
}

// isLast reports whether a checker noticed the violation in a message of an exchange.
func (c *cone) isLast(x *exchange.Exchange) bool {
	return x.Turn == c.lastTurn || x.Delivered == c.entries[c.violationEntry].T
}

// isNamed reports whether the violation's text has a time.
func (s *subject) isNamed(t scheduler.Instant) bool {
	return slices.Contains(s.named, t-t%scheduler.Instant(time.Millisecond))
}

func (s *subject) isOurGroup(e *trace.Entry) bool {
	return s.group != "" && strings.Contains(e.Note, "group="+strconv.Quote(s.group))
}

// distance is the time from t to the nearest moment that the violation names.
func (s *subject) distance(t scheduler.Instant) time.Duration {
	nearest := time.Duration(1<<63 - 1)
	for _, m := range s.moments {
		nearest = min(nearest, m.Sub(t).Abs())
	}
	return nearest
}
