package seam

import "github.com/twmb/franz-go/pkg/kmsg"

// HasNoActiveBroker reports whether all brokers are fenced. Apache Kafka then lists none. lockstepd
// lists the broker that responds, and names no controller.
func HasNoActiveBroker(resp *kmsg.MetadataResponse) bool {
	return len(resp.Brokers) == 0 || len(resp.Brokers) == 1 && resp.ControllerID < 0
}
