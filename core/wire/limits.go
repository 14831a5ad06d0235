package wire

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Limits bound one request. They are checked before the decoder allocates memory for it.
type Limits struct {
	// Elements counts the entries of all arrays, nested ones too, and the known tagged fields.
	// Arrays of single bytes do not count.
	Elements int
	// Tags counts the tagged fields that this broker does not know.
	Tags int
	// Bytes bounds the body. Zero leaves it to socket.request.max.bytes.
	Bytes int
	// Expanded bounds the decoded size plus, for each element, the strings in front of its array.
	// Handlers hash and copy a topic's name or a group's id once for each partition.
	Expanded int
}

const (
	maxBody     = 32 << 20
	maxExpanded = 96 << 20
	maxTags     = 100_000

	// elementCost is the allowance for what a handler and the response need for one element.
	elementCost = 256

	// MaxRequestCost bounds Request.Cost.
	MaxRequestCost = 128 << 20
)

// LimitsOf returns the limits of an API's requests.
func LimitsOf(key int16) Limits {
	l := Limits{Elements: 250_000, Tags: maxTags, Bytes: maxBody, Expanded: maxExpanded}
	switch kmsg.Key(key) {
	case kmsg.Produce:
		l.Bytes = 0
	case kmsg.Fetch: // a follower cannot split its fetch
		l.Elements = 500_000
	case kmsg.AlterPartition: // each partition lists its ISR
		l.Elements = 1_000_000
	case kmsg.ShareFetch, kmsg.ShareAcknowledge, kmsg.DescribeShareGroupOffsets,
		kmsg.AlterShareGroupOffsets: // each partition can cost a request to the share coordinator
		l.Elements = 25_000
	case kmsg.JoinGroup, kmsg.ListGroups, kmsg.CreateDelegationToken, kmsg.DescribeDelegationToken,
		kmsg.DescribeClientQuotas, kmsg.UpdateFeatures, kmsg.ListConfigResources,
		kmsg.Vote, kmsg.BeginQuorumEpoch, kmsg.EndQuorumEpoch, kmsg.DescribeQuorum,
		kmsg.FetchSnapshot, kmsg.AddRaftVoter, kmsg.UpdateRaftVoter,
		kmsg.BrokerRegistration, kmsg.BrokerHeartbeat, kmsg.ControllerRegistration:
		// Their arrays list protocols, features, listeners and the like, whatever the cluster's size.
		l.Elements, l.Tags = 1000, 1000
	case kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate:
		// A client sends only these before it has authenticated. They have no arrays.
		l.Elements, l.Tags = 16, 16
	}
	return l
}

// LimitError reports a request that exceeds one of its Limits.
type LimitError struct {
	Key   int16
	Unit  string // what was counted
	Count int    // the count at which the check stopped
	Limit int
}

// Error implements error.
func (e *LimitError) Error() string {
	return fmt.Sprintf("%s request has at least %d %s; the limit is %d",
		KeyName(e.Key), e.Count, e.Unit, e.Limit)
}

// tally is what a message holds of everything that Limits bound, except its bytes.
type tally struct {
	elements, tags int
	expanded       int64 // a product of two lengths
}

// addArray counts n elements. Each takes size bytes decoded and follows names bytes of strings.
func (t *tally) addArray(n, size, names int) {
	if size > 1 {
		t.elements += n
		size += names
	}
	t.expanded += int64(n) * int64(size)
}

func (t *tally) isWithin(l *Limits) bool {
	return t.elements <= l.Elements && t.tags <= l.Tags && t.expanded <= int64(l.Expanded)
}

// excess returns the first limit that t exceeds, or nil.
func (t *tally) excess(key int16, l *Limits) *LimitError {
	switch {
	case t.elements > l.Elements:
		return &LimitError{key, "array elements", t.elements, l.Elements}
	case t.tags > l.Tags:
		return &LimitError{key, "unknown tagged fields", t.tags, l.Tags}
	case t.expanded > int64(l.Expanded):
		return &LimitError{key, "bytes when expanded", int(t.expanded), l.Expanded}
	}
	return nil
}

// cost is Request.Cost.
func (t *tally) cost() int {
	return int(min(t.expanded+int64(t.elements)*elementCost, MaxRequestCost))
}

// RequestCost returns the Request.Cost of a frame without decoding it, or 0 if the frame is malformed
// or exceeds a limit. It allocates nothing for the request's contents.
func RequestCost(frame []byte) int {
	r := reader{b: frame}
	key, version, _ := r.int16(), r.int16(), r.int32()
	r.stringBytes(false)
	a := lookup(key)
	if a == nil || !a.has(version) {
		return 0
	}
	if version >= a.flexible {
		r.skipTags()
	}
	t, exceeded, ok := measureRequest(r.b, a, version)
	if r.bad || exceeded != nil || !ok {
		return 0
	}
	return t.cost()
}
