package metrics

import "github.com/lockstep/lockstep/core/event"

// consumerGroups writes each group once. Two partitions of __consumer_offsets have the same group
// after an administrator has added partitions to that topic.
func (w *writer) consumerGroups(ends map[event.Partition]int64) {
	written := map[string]bool{}
	for i := range w.Groups {
		g := &w.Groups[i]
		if written[g.Group] {
			continue
		}
		written[g.Group] = true
		w.count(groupMembers, int64(g.Members), w.label("consumergroup", g.Group))
		for _, o := range g.Offsets {
			of := w.groupLabels("consumergroup", g.Group, o.Partition)
			w.count(groupCurrentOffset, o.Offset, of)
			if end, known := ends[o.Partition]; known {
				w.count(groupLag, max(end-o.Offset, 0), of)
			}
		}
	}
	w.omit("consumer_groups", w.OmittedGroups)
}

// shareGroups writes each share partition once; they are sorted.
func (w *writer) shareGroups(ends map[event.Partition]int64) {
	all := w.ShareGroups
	for i, p := range all {
		if i > 0 && all[i-1].Group == p.Group && all[i-1].Partition == p.Partition {
			continue
		}
		of := w.groupLabels("group", p.Group, p.Partition)
		w.count(shareStartOffset, p.Start, of)
		if end, known := ends[p.Partition]; known {
			w.count(shareLag, max(end-p.Start-p.Complete, 0), of)
		}
	}
	w.omit("share_groups", w.OmittedShareGroups)
}

func (w *writer) shareTraffic() {
	m := &w.Shares
	w.count(shareAcks, m.Accepted, w.label("ackType", "Accept"))
	w.count(shareAcks, m.Released, w.label("ackType", "Release"))
	w.count(shareAcks, m.Rejected, w.label("ackType", "Reject"))
	w.count(shareAcks, m.Renewed, w.label("ackType", "Renew"))
	groups := m.DeadLetters[:min(len(m.DeadLetters), w.limits.GroupPartitions)]
	for _, g := range groups {
		of := w.label("group", g.Group)
		w.count(deadLetters, g.Records, of)
		w.count(deadLetterProduces, g.Produces, of)
		w.count(failedDeadLetterProduces, g.Failed, of)
	}
	w.omit("dead_letter_groups", len(m.DeadLetters)-len(groups))
}
