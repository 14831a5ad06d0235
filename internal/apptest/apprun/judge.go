package apprun

import (
	"cmp"
	"fmt"
	"slices"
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
	all := l.filter(func(it *item) bool { return len(it.outputs) > 1 })
	if len(all) == 0 || !l.options.Expect.forbidsDuplicates() {
		return nil
	}
	it := all[0]
	first, second := l.outputs[it.outputs[0]].place(), l.outputs[it.outputs[1]].place()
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
	type path struct {
		lane   int
		stream string
	}
	last := map[path]*item{}
	for _, it := range l.inputs() { // the ids of a lane are in its order
		if len(it.outputs) == 0 || !l.options.readsTopic() && it.consumedAt == 0 {
			continue // the write of a producer that has died or given up may arrive late
		}
		first := &l.outputs[it.outputs[0]]
		if slices.ContainsFunc(it.outputs, func(i int) bool {
			return l.outputs[i].stream != first.stream
		}) {
			continue
		}
		p := path{it.lane, first.stream}
		if earlier := last[p]; earlier != nil && earlier.outputs[0] > it.outputs[0] {
			return &finding{"reordered", fmt.Sprintf("%s is reordered: it precedes %s in %s, but "+
				"follows it in %s", earlier.id, it.id, l.laneName(it.lane), first.stream), earlier}
		}
		last[p] = it
	}
	return nil
}

// lost judges the records that are missing at the end.
func (l *ledger) lost() *finding {
	all := l.filter(l.isMissing)
	if len(all) == 0 {
		return nil
	}
	it, output := all[0], l.options.Output
	if output == Standard {
		output = "the standard output"
	}
	why := "the application has handled later records of " + l.laneName(it.lane)
	switch {
	case !l.options.readsTopic():
		why = fmt.Sprintf("instance-%d has acknowledged it", it.lane+1)
	case it.consumedAt != 0:
		why = "the group has committed an offset after " + l.placeOf(it)
	}
	return &finding{"lost", fmt.Sprintf("%s is lost%s: %s, and %s lacks it", it.id,
		others(len(all)), why, output), it}
}

// hint names the usual mistakes in the setup of a run that fails without a fault.
func (l *ledger) hint(f *finding, seen *observer) string {
	o := l.options
	hasIDs := slices.ContainsFunc(l.outputs, func(s sighting) bool { return s.ids != nil })
	switch {
	case f.symptom != "lost" && f.symptom != "stuck":
		return ""
	case !seen.hasRequests.Load():
		return "it has sent no request: it must connect to $KAFKA_BOOTSTRAP_SERVERS, with " +
			"$KAFKA_SECURITY_PROTOCOL if that is set"
	case o.readsTopic() && !seen.hasFetches.Load():
		return "it has sent no Fetch: it must read the topic " + o.Input
	case len(l.outputs) > 0 && !hasIDs:
		return "no output record has an id such as id-000001 in its key, value or headers"
	case !o.readsTopic() && l.progress() == 0:
		return "an instance must print each line unchanged when the broker has acknowledged it, unbuffered"
	case o.Output == "":
		return "without --output, only committed offsets show progress"
	case o.Output == Standard && !hasIDs:
		return "an instance must print each record that it has processed, unbuffered"
	case o.readsTopic():
		return "the application must start at the earliest offset, and write an output for " +
			"each record"
	}
	return ""
}
