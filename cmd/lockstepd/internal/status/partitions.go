package status

import (
	"fmt"
	"slices"
	"strings"
)

// affected are partitions with the same problem, and the brokers whose replicas they lack.
type affected struct {
	names   []string
	brokers []int32
}

func (a *affected) add(p *partition, lacking []int32) {
	a.names = append(a.names, p.String())
	for _, id := range lacking {
		if !slices.Contains(a.brokers, id) {
			a.brokers = append(a.brokers, id)
		}
	}
}

func (r *Report) checkPartitions() {
	var waiting []*partition
	var offline, underMinISR, underReplicated affected
	isSilent := map[int32]bool{}
	for _, b := range r.Brokers {
		isSilent[b.ID] = b.failure != nil
	}
	for _, p := range r.partitions {
		missing := p.missing()
		switch {
		case p.leader < 0 && r.waitsForAbsent(p):
			waiting = append(waiting, p)
		case p.leader < 0:
			offline.add(p, p.replicas)
		case isSilent[p.leader]:
			offline.add(p, []int32{p.leader})
		case len(p.isr) < min(p.minISR, len(p.replicas)):
			underMinISR.add(p, missing)
		case len(missing) > 0:
			underReplicated.add(p, missing)
		}
	}
	r.Totals.Partitions, r.Totals.Offline = len(r.partitions), len(offline.names)+len(waiting)
	r.Totals.UnderMinISR = len(underMinISR.names)
	r.Totals.UnderReplicated = len(underReplicated.names)

	r.reportWaiting(waiting)
	r.report(offline, "without a leader that responds", Problem{
		Kind: "partitions-offline", Severity: Error, Page: pageElections,
		Cause: "no live replica is known to have all committed records; see the controller's log",
	})
	const lagging = "catches up after a start, cannot reach or authenticate to the leader, or " +
		"has a slow disk; its log says which"
	r.report(underMinISR, "below min.insync.replicas, where writes with acks=all fail", Problem{
		Kind: "partitions-under-min-isr", Severity: Error, Page: pagePartitions,
		Cause: oneOf(underMinISR.brokers) + " " + lagging,
	})
	r.report(underReplicated, "short of in-sync replicas", Problem{
		Kind: "partitions-under-replicated", Severity: Warning, Page: pagePartitions,
		Cause: oneOf(underReplicated.brokers) + " " + lagging,
	})
}

// isAbsent reports whether a broker's replicas may be unable to report their logs.
func (r *Report) isAbsent(id int32) bool {
	b := r.broker(id)
	return b == nil || b.State != Up || b.diskFailure != nil ||
		slices.ContainsFunc(b.Disks, func(d Disk) bool { return d.IsOffline })
}

// waitsForAbsent reports whether a partition without a leader has both live and absent replicas.
func (r *Report) waitsForAbsent(p *partition) bool {
	return slices.ContainsFunc(p.replicas, r.isAbsent) &&
		slices.ContainsFunc(p.replicas, func(id int32) bool { return !r.isAbsent(id) })
}

// reportWaiting adds the partitions that an unclean election would bring back.
func (r *Report) reportWaiting(waiting []*partition) {
	if waiting == nil {
		return
	}
	var a affected
	for _, p := range waiting {
		isLive := func(id int32) bool { return !r.isAbsent(id) }
		a.add(p, slices.DeleteFunc(slices.Clone(p.replicas), isLive))
	}
	which := "--all-topic-partitions"
	if p := waiting[0]; len(waiting) == 1 {
		which = fmt.Sprintf("--topic=%s --partition %d", p.topic, p.index)
	}
	whom := "broker "
	if slices.Sort(a.brokers); len(a.brokers) > 1 {
		whom = "brokers "
	}
	r.report(a, "without a leader, waiting for "+whom+some(a.brokers, 6), Problem{
		Kind: "partitions-offline", Severity: Error, Page: pageElections,
		Commands: []string{r.command("kafka-leader-election.sh", "--election-type unclean "+which)},
	})
	r.Problems[len(r.Problems)-1].Cause += ", and the live replicas may lack acknowledged records. " +
		"The absent replicas' return ends the wait without a loss. The command ends it, and " +
		"ACCEPTS THE LOSS of those records"
}

func (r *Report) checkReassignments() {
	var stuck affected
	for _, p := range r.partitions {
		unable := slices.DeleteFunc(slices.Clone(p.adding), func(id int32) bool {
			return slices.Contains(p.isr, id) || r.troubleOf(id) == ""
		})
		if len(unable) > 0 {
			stuck.add(p, unable)
		}
	}
	r.report(stuck, "in a reassignment that cannot finish", Problem{
		Kind: "reassignment-stuck", Severity: Warning, Page: pageRebalance,
	})
}

// report adds a problem of some partitions. Its cause stays only if their brokers have no trouble.
func (r *Report) report(a affected, what string, p Problem) {
	if len(a.names) == 0 {
		return
	}
	p.Partitions = ownFirst(a.names)
	p.Text = fmt.Sprintf("%s %s: %s", count(len(a.names), "partition"), what, some(p.Partitions, 3))

	var troubles []string
	for _, id := range slices.Sorted(slices.Values(a.brokers)) {
		if trouble := r.troubleOf(id); trouble != "" {
			troubles = append(troubles, fmt.Sprintf("broker %d %s", id, trouble))
		}
	}
	if troubles != nil {
		p.Cause = some(troubles, 4)
	}
	r.add(p)
}

// ownFirst puts internal topics or their partitions last: a user knows the own ones better.
func ownFirst(names []string) []string {
	isInternal := func(name string) bool { return strings.HasPrefix(name, "__") }
	own := slices.DeleteFunc(slices.Clone(names), isInternal)
	internal := slices.DeleteFunc(slices.Clone(names), func(s string) bool { return !isInternal(s) })
	return append(own, internal...)
}

// troubleOf says why a broker cannot keep its replicas in sync, or nothing.
func (r *Report) troubleOf(id int32) string {
	switch b := r.broker(id); {
	case b == nil:
		return "is not registered"
	case b.State != Up:
		return "is " + string(b.State)
	case b.diskFailure != nil:
		return "has a disk that hangs"
	case slices.ContainsFunc(b.Disks, func(d Disk) bool { return d.IsOffline }):
		return "has an offline disk"
	case slices.ContainsFunc(b.Disks, Disk.isFull):
		return "has a full disk"
	}
	return ""
}

func oneOf(brokers []int32) string {
	if len(brokers) == 1 {
		return fmt.Sprintf("broker %d is running, but", brokers[0])
	}
	sorted := slices.Sorted(slices.Values(brokers))
	return fmt.Sprintf("brokers %s are running, but each", some(sorted, 6))
}
