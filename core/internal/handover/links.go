package handover

import (
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/tagged"
)

// linksTag is a tagged field of BrokerHeartbeat requests and responses, and of a follower's Fetch.
const linksTag = 0x4c56

// linkSize is the length of an encoded Link: the node id, and 1 for a controller's listener.
const linkSize = 5

// Link is the way from a broker to another broker, or to the active controller.
type Link struct {
	To           int32
	IsController bool
}

// SetStalledLinks adds the links on which a broker's requests make no progress to its heartbeat.
func SetStalledLinks(req *kmsg.BrokerHeartbeatRequest, links []Link) {
	var b []byte
	for _, l := range links {
		b = append(binary.BigEndian.AppendUint32(b, uint32(l.To)), 0)
		if l.IsController {
			b[len(b)-1] = 1
		}
	}
	if len(b) > 0 {
		req.UnknownTags.Set(linksTag, b)
	}
}

// maxLinks bounds what the controller keeps of one heartbeat.
const maxLinks = 256

// StalledLinks returns the links that a heartbeat reports.
func StalledLinks(req *kmsg.BrokerHeartbeatRequest) (links []Link) {
	all := tagged.Find(&req.UnknownTags, linksTag)
	for b := all[:min(len(all), maxLinks*linkSize)]; len(b) >= linkSize; b = b[linkSize:] {
		links = append(links, Link{To: int32(binary.BigEndian.Uint32(b)), IsController: b[4] == 1})
	}
	return links
}

// SetCutOff tells a broker that the controller takes it for the cause of the stalled links.
func SetCutOff(resp *kmsg.BrokerHeartbeatResponse) { resp.UnknownTags.Set(linksTag, []byte{1}) }

// IsCutOff reports whether SetCutOff has marked a response.
func IsCutOff(resp *kmsg.BrokerHeartbeatResponse) bool {
	return len(tagged.Find(&resp.UnknownTags, linksTag)) > 0
}

// SetStalledFetch makes a follower's fetch say that its link is stalled.
func SetStalledFetch(req *kmsg.FetchRequest) { req.UnknownTags.Set(linksTag, []byte{1}) }

// IsStalledFetch reports whether SetStalledFetch has marked a request.
func IsStalledFetch(req *kmsg.FetchRequest) bool {
	return len(tagged.Find(&req.UnknownTags, linksTag)) > 0
}

// LeastPatience allows a round trip between continents.
const LeastPatience = 500 * time.Millisecond

// Patience returns for how long a fetch or a probe may be overdue on a good link. A short
// replica.lag.time.max.ms shortens it, so that the controller acts before ISRs shrink.
func Patience(lag time.Duration) time.Duration {
	return min(max(lag/8, LeastPatience), 2*time.Second)
}
