package apprun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// finding is why a run has failed.
type finding struct {
	symptom string // the same for failures that are alike; empty: the reason decides
	reason  string
	item    *item // the record in question; may be nil
}

// others describes how many further records have the same problem.
func others(all int) string {
	switch all {
	case 1:
		return ""
	case 2:
		return ", and so is 1 other record"
	}
	return fmt.Sprintf(", and so are %d other records", all-1)
}

// judge checks the final output.
func (l *ledger) judge() *finding { return cmp.Or(l.duplicated(), l.lost(), l.reordered()) }

// duplicated finds what no later output can mend.
func (l *ledger) duplicated() *finding {
	all := l.filter(func(it *item) bool { return it.repeated() != nil })
	if len(all) == 0 || !l.options.Expect.forbidsDuplicates() {
		return nil
	}
	it := all[0]
	first, second := l.outputs[it.repeated()[0]].place(), l.outputs[it.repeated()[1]].place()
	places := "in " + first + " and in " + second
	if first == second {
		places = "twice in " + first
	}
	reason := fmt.Sprintf("%s is duplicated%s: it is %s", it.id, others(len(all)), places)
	return &finding{"duplicated", reason, it}
}

// reordered compares the records of one lane within one stream of the output. Only a record's first
// output counts, and a record in several streams has no first one.
func (l *ledger) reordered() *finding {
	if !l.options.Ordered {
		return nil
	}
	type path struct{ lane, stream string }
	last := map[path]*item{}
	for _, it := range l.inputs() { // the ids of a lane are in its order
		if !l.options.readsTopic() && it.consumedAt == 0 {
			continue // the write of a producer that has died or given up may arrive late
		}
		for output, found := range it.outputs {
			isElsewhere := func(i int) bool { return l.outputs[i].stream != l.outputs[found[0]].stream }
			if len(found) == 0 || slices.ContainsFunc(found, isElsewhere) {
				continue
			}
			p := path{it.lane, l.outputs[found[0]].stream}
			if earlier := last[p]; earlier != nil && earlier.outputs[output][0] > found[0] {
				return &finding{"reordered", fmt.Sprintf("%s is reordered: it precedes %s in %s, but "+
					"follows it in %s", earlier.id, it.id, it.lane, p.stream), earlier}
			}
			last[p] = it
		}
	}
	return nil
}

// lost judges the records that are missing at the end.
func (l *ledger) lost() *finding {
	all := l.filter(l.isMissing)
	if len(all) == 0 {
		return nil
	}
	it := all[0]
	if l.options.Outputs == nil { // a group has appeared that the run did not wait for
		return &finding{"stuck", fmt.Sprintf("group %s has not committed %s", it.lateGroup, it.id), it}
	}
	why := "the application has handled later records of " + it.lane
	switch {
	case !l.options.readsTopic():
		why = fmt.Sprintf("instance-%d has acknowledged it", it.instance)
	case it.consumedAt != 0:
		names := l.groups.of(it.places[0].Topic)
		why = "group " + strings.Join(names, " and group ") + " committed an offset after " + it.place()
	}
	return &finding{"lost", fmt.Sprintf("%s is lost%s: %s, and %s lacks it", it.id,
		others(len(all)), why, l.options.Outputs[it.lacking()]), it}
}

// hint names the usual mistakes in the setup of a run that is stuck or loses records.
func (l *ledger) hint(seen *observer, hasResponses bool) string {
	o, hasIDs := l.options, l.hasIDs()
	switch {
	case len(l.outputs) == 0 && l.otherTopics != nil:
		return "it has written to " + strings.Join(l.otherTopics, " and ") + ", and to no --output"
	case o.Request != nil && l.progress() == 0 && !hasResponses:
		return "no request has got a response: an instance must listen on 127.0.0.1 at the port in " +
			"$PORT, and connect to $KAFKA_BOOTSTRAP_SERVERS"
	case o.Request != nil && l.progress() == 0 && seen.hasRequests.Load():
		return "no response was 2xx: check the path, --header and --sample"
	case !seen.hasRequests.Load():
		return "it has sent no request: it must connect to $KAFKA_BOOTSTRAP_SERVERS, with " +
			"$KAFKA_SECURITY_PROTOCOL if that is set"
	case o.readsTopic() && !seen.hasFetches.Load():
		return "it has sent no Fetch: it must read " + strings.Join(o.Inputs, " and ")
	case len(l.outputs) > 0 && !hasIDs:
		return "no output record has an id such as id-000001 in its key, value or headers; " +
			"write {id} or {number} into a field of the --sample that the output has"
	case o.readsLines() && l.progress() == 0:
		return "an instance must print each line unchanged when the broker has acknowledged it, unbuffered"
	case o.Outputs == nil:
		return "without --output, only committed offsets show progress; --group names whose"
	case !o.writesTopic() && !hasIDs:
		return "an instance must print each record that it has processed, unbuffered"
	case len(o.Inputs) > 1 && !o.Join && !hasIDs:
		return "each id is in only one input; --join writes it to all"
	case len(o.Outputs) > 1 && hasIDs:
		return "every --output must get each record; with --output 'a|b' one of them is enough"
	case o.readsTopic():
		return "the application must start at the earliest offset, and write an output for " +
			"each record"
	}
	return ""
}
