package status

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/dustin/go-humanize"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/core/config"
)

// The pages of the manual that have the remedies.
const (
	pageStart      = "docs/troubleshooting.md#a-node-does-not-start-or-is-not-ready"
	pageClients    = "docs/troubleshooting.md#clients-fail"
	pagePartitions = "docs/troubleshooting.md#partitions-and-disks"
	pageSecurity   = "docs/tools.md#connecting"
	pageElections  = "docs/recovery.md#elections-after-an-outage"
	pageOneDisk    = "docs/recovery.md#one-disk"
	pageDiskSpace  = "docs/limits.md#disk-space"
	pageHangs      = "docs/failover.md#a-disk-that-hangs"
	pageRebalance  = "docs/rebalance.md"
	pageOneNode    = "docs/running.md#replication"
)

// diagnose fills in Problems, Notes and Totals. It does no I/O.
func (r *Report) diagnose(maxDiskUse int) {
	r.checkQuorum()
	r.checkAddresses()
	for _, b := range r.Brokers {
		r.checkBroker(b)
		r.checkDisks(b, maxDiskUse)
	}
	r.checkPartitions()
	r.checkCopies()
	r.checkReassignments()
	r.checkGroups()
	r.checkOffsetsTopic()
	r.noteIdleBrokers()
	slices.SortStableFunc(r.Problems, func(a, b Problem) int {
		return cmp.Compare(a.Severity, b.Severity) // "error" is before "warning"
	})
}

func (r *Report) add(p Problem) { r.Problems = append(r.Problems, p) }

// isSilence reports whether a request has failed without any response.
func isSilence(err error) bool {
	_, isNetwork := errors.AsType[*net.OpError](err)
	return isNetwork && !isTLSAlert(err) || errors.Is(err, errTimeout)
}

// isTLSAlert reports whether a broker has rejected the handshake.
func isTLSAlert(err error) bool {
	network, ok := errors.AsType[*net.OpError](err)
	return ok && network.Op == "remote error"
}

// describe is an error without the client library's wrapping and advice.
func describe(err error) string {
	if network, ok := errors.AsType[*net.OpError](err); ok {
		return network.Error()
	}
	if _, ok := errors.AsType[*kgo.ErrFirstReadEOF](err); ok {
		return "the connection was closed after the first request"
	}
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return code.Message
	}
	return err.Error()
}

func noBroker(err error) Problem {
	text := "no broker accepts the connection: "
	if isSilence(err) {
		text = "no broker responds: "
	}
	p := Problem{
		Kind: "no-broker", Severity: Error, Text: text + describe(err),
		Cause: "the port is a controller's, or needs TLS or SASL settings from --command-config",
		Page:  pageSecurity,
	}
	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case isUntrusted:
		p.Cause = "the truststore in --command-config lacks the CA, or the certificate is wrong"
	case isTLSAlert(err):
		p.Cause = "the broker needs a client certificate, or rejects the one in --command-config"
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		p.Cause = "the user or the password in --command-config is wrong"
	case errors.Is(err, errTimeout):
		p.Cause, p.Page = "the brokers are still starting and wait for a majority of the "+
			"controllers, or they hang, or a firewall drops the packets", pageStart
	case isSilence(err):
		p.Cause, p.Page = "the cluster is not running, or --bootstrap-server is wrong", pageStart
	}
	return p
}

func (r *Report) checkQuorum() {
	if r.noController != nil {
		r.add(Problem{
			Kind: "no-controller", Severity: Error, Page: pageStart,
			Text: "no controller is active, so no leader fails over, and the states below are old",
			Cause: "a majority of the controllers is down, or the brokers cannot reach them (" +
				describe(r.noController) + ")",
		})
	}
	if r.Quorum == nil {
		return
	}
	for _, v := range r.Quorum.Voters {
		switch b := r.broker(v.ID); {
		case v.State == VoterBehind:
			r.add(Problem{
				Kind: "voter-behind", Severity: Warning, Page: pageStart,
				Text:  fmt.Sprintf("controller %d is %s behind", v.ID, count(v.Lag, "metadata record")),
				Cause: "it catches up after a start, or its disk or link is slow",
			})
		case v.State == VoterDown && (b == nil || b.failure == nil): // else checkBroker reports it
			r.add(Problem{
				Kind: "voter-down", Severity: Warning, Page: pageStart,
				Text:  fmt.Sprintf("controller %d does not follow the active controller", v.ID),
				Cause: fmt.Sprintf("it is not running, or cannot reach controller %d", r.Quorum.Leader),
			})
		}
	}
}

func (r *Report) checkAddresses() {
	for _, b := range r.Brokers {
		if first := r.firstAt(b); first != b {
			r.add(Problem{
				Kind: "broker-shares-address", Severity: Error, Page: pageStart,
				Text: fmt.Sprintf("brokers %d and %d both advertise %s, so clients reach only one",
					first.ID, b.ID, b.Address),
				Cause: "the nodes have the same advertised.listeners",
			})
		}
	}
}

// firstAt returns the first unfenced broker with the address of an unfenced one, or that broker.
func (r *Report) firstAt(b *Broker) *Broker {
	for _, other := range r.Brokers {
		if !b.isFenced && !other.isFenced && other.Address == b.Address {
			return other
		}
	}
	return b
}

func (r *Report) checkBroker(b *Broker) {
	p := Problem{Kind: "broker-" + string(b.State), Severity: Warning, Page: pageStart}
	switch b.State {
	case Up:
		return
	case Down:
		p.Text = fmt.Sprintf("broker %d is down: %s", b.ID, describe(b.failure))
		p.Cause = "its process or machine has stopped, or it is starting and waits for a controller"
		if r.isRackDown(b.Rack) {
			p.Cause = fmt.Sprintf("rack %s has failed: none of its brokers responds", b.Rack)
		} else if b.Replicas == 0 && len(r.partitions) > 0 {
			p.Cause, p.Page = "it has no replicas, so it may have been removed without "+
				"kafka-cluster.sh unregister", pageRebalance
		}
	case Fenced:
		p.Text = fmt.Sprintf("broker %d is running, but the controller has fenced it", b.ID)
		p.Cause = "it is starting or stopping, cannot reach the controller, or has a disk that hangs"
	case Unreachable:
		p.Severity = Error
		p.Text = fmt.Sprintf("broker %d does not respond: %s", b.ID, describe(b.failure))
		p.Cause = "its process or machine has stopped or hangs; no controller has fenced it yet"
		if r.seemsAlive(b.ID) {
			p.Cause, p.Page = "advertised.listeners has an address that this machine cannot reach, "+
				"or the broker has failed a moment ago", pageClients
		}
	}
	r.add(p)
}

// seemsAlive reports whether the other nodes have noticed no failure of a node.
func (r *Report) seemsAlive(id int32) bool {
	isDown := func(v Voter) bool { return v.ID == id && v.State == VoterDown }
	if r.noController != nil || r.Quorum != nil && slices.ContainsFunc(r.Quorum.Voters, isDown) {
		return false
	}
	return !slices.ContainsFunc(r.partitions, func(p *partition) bool {
		return slices.Contains(p.missing(), id)
	})
}

// isRackDown needs two brokers in the rack, and a broker in another rack that is up.
func (r *Report) isRackDown(rack string) bool {
	down, isOtherUp := 0, false
	for _, b := range r.Brokers {
		switch {
		case b.Rack != rack:
			isOtherUp = isOtherUp || b.State == Up
		case b.failure == nil:
			return false
		default:
			down++
		}
	}
	return rack != "" && down > 1 && isOtherUp
}

func (r *Report) checkDisks(b *Broker, maxUse int) {
	if b.diskFailure != nil {
		r.add(Problem{
			Kind: "disk-hangs", Severity: Error, Page: pageHangs,
			Text:  fmt.Sprintf("broker %d does not describe its disks: %v", b.ID, b.diskFailure),
			Cause: "a disk hangs, or the broker is overloaded",
		})
	}
	for _, d := range b.Disks {
		name := fmt.Sprintf("log directory %s of broker %d", d.Path, b.ID)
		noSpace := "retention keeps more records than fit, or other files use the volume"
		if d.takesNoWrites && d.use() < 90 {
			noSpace = "the volume has free bytes, so it has run out of inodes, or a quota is used up"
		}
		switch {
		case d.IsOffline:
			r.add(Problem{
				Kind: "disk-offline", Severity: Error, Text: name + " is offline", Page: pageOneDisk,
				Cause: "the disk has failed or is not mounted; the broker's log has the I/O error",
			})
		case d.isFull():
			r.add(Problem{
				Kind: "disk-full", Severity: Error, Text: name + " is full", Cause: noSpace,
				Page: pageDiskSpace,
			})
		case d.use() > maxUse:
			r.add(Problem{
				Kind: "disk-nearly-full", Severity: Warning, Cause: noSpace, Page: pageDiskSpace,
				Text: fmt.Sprintf("%s is %d %% full; %s are free", name, d.use(), size(d.Free)),
			})
		}
	}
}

func size(bytes int64) string { return humanize.Bytes(uint64(max(bytes, 0))) }

// checkGroups spares a group without members, which may have been abandoned.
func (r *Report) checkGroups() {
	for _, g := range r.Groups {
		if g.Deleted > 0 && g.State != "Empty" {
			r.add(Problem{
				Kind: "group-overtaken", Severity: Warning, Page: pageClients,
				Text: fmt.Sprintf("%s were deleted before group %s has committed them",
					count(g.Deleted, "offset"), g.ID),
				Cause: "its consumers are stuck or too slow for the retention",
			})
		}
	}
}

func (r *Report) checkOffsetsTopic() {
	if r.offsetsReplicas <= len(r.Brokers) {
		return
	}
	r.add(Problem{
		Kind: "no-offsets-topic", Severity: Error, Page: pageOneNode,
		Text: "no consumer group can start, because __consumer_offsets cannot be created",
		Cause: fmt.Sprintf("%s is %d, and the cluster has %s", config.KeyOffsetsReplicas, r.offsetsReplicas,
			count(len(r.Brokers), "broker")),
	})
}
