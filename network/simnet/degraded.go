package simnet

import "github.com/lockstep/lockstep/internal/base/invariant"

// packetSize is how many bytes of a frame one packet carries: TCP's payload on Ethernet.
const packetSize = 1460

// DropLargeFrames makes the way from a to b an MTU black hole for frames of more than limit bytes.
// 0 ends that. Later frames of the same connection wait behind a dropped one. The sender repeats it
// as after Cut, so it arrives at the end, unless the connection has given up by then.
func (n *Net) DropLargeFrames(a, b string, limit int) {
	invariant.Check(limit >= 0, "a limit of %d bytes", limit)
	l := n.named(a, b)
	l.frameLimit = limit
	l.wake()
}

// SetLoss loses a percentage of the packets from a to b. The sender repeats a lost packet after
// a pause that doubles, and later frames of its connection wait. A frame of many packets is hit
// more often. Acknowledgements and resets are not lost: in TCP the next packet replaces them.
func (n *Net) SetLoss(a, b string, percent int) {
	invariant.Check(percent >= 0 && percent <= 100, "a loss of %d percent", percent)
	n.named(a, b).lossPercent = percent
}

// dropsAsTooLarge reports whether a segment exceeds the link's limit, and counts it.
func (l *link) dropsAsTooLarge(s segment) bool {
	if l.frameLimit == 0 || s.size() <= l.frameLimit {
		return false
	}
	l.affected.TooLarge++
	return true
}

// losesPartOf sends the packets of a segment that have not arrived, and reports whether some are
// still missing.
func (l *link) losesPartOf(s *segment) bool {
	if l.lossPercent == 0 {
		return false
	}
	packets := max(1, (s.size()+packetSize-1)/packetSize)
	for range packets - s.packetsArrived {
		if !l.losesPacket() {
			s.packetsArrived++
		}
	}
	return s.packetsArrived < packets
}

// losesPacket draws whether the next packet is lost, and counts it.
func (l *link) losesPacket() bool {
	if l.lossPercent == 0 {
		return false
	}
	l.packets++
	if mix(l.key+1, l.packets)%100 >= uint64(l.lossPercent) {
		return false
	}
	l.affected.Lost++
	return true
}
