package cluster

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim/schedule"
)

// groupProperties are what brokers must know of groups so that more happens in a simulated second. Offsets never expire, but brokers look
// for expired ones all the time. Lockstep's defaults need no key for that unless memory is short.
func groupProperties(o *schedule.Options) (props []config.Property) {
	props = schedule.Properties([][2]string{
		{"group.min.session.timeout.ms", fmt.Sprint(schedule.MinGroupSession.Milliseconds())},
		{"group.initial.rebalance.delay.ms", "200"},
		{"offsets.retention.minutes", "100000000"},
		{"offsets.retention.check.interval.ms", "700"},
		{"offsets.load.buffer.size", "2000"},
	})
	needsNoKey := !o.HasKafkaDefaults() && o.Cluster.Hoard == 0
	return slices.DeleteFunc(props, func(p config.Property) bool {
		return needsNoKey && p.Key == "offsets.retention.minutes"
	})
}

// nativeProperties are what brokers must know of groups with such members. There is one session for all of them.
func nativeProperties(o *schedule.Options) (props []config.Property) {
	session := time.Duration(0)
	for i := range o.Groups {
		if g := &o.Groups[i]; g.HasNatives() {
			session = max(session, g.Session)
		}
	}
	ms := func(d time.Duration) string { return fmt.Sprint(max(d.Milliseconds(), 1)) }
	return schedule.Properties([][2]string{
		{"group.coordinator.rebalance.protocols", "classic,consumer"},
		{"group.consumer.session.timeout.ms", ms(session)},
		{"group.consumer.min.session.timeout.ms", ms(session)},
		{"group.consumer.heartbeat.interval.ms", ms(session / 3)},
		{"group.consumer.min.heartbeat.interval.ms", "1"},
		{"group.consumer.assignment.interval.ms", "200"},
	})
}

// streamsProperties let a streams group be, and pace it.
func streamsProperties() (props []config.Property) {
	return schedule.Properties([][2]string{
		{"group.coordinator.rebalance.protocols", "classic,consumer,streams"},
		{"group.streams.session.timeout.ms", "3000"},
		{"group.streams.min.session.timeout.ms", "3000"},
		{"group.streams.heartbeat.interval.ms", "300"},
		{"group.streams.min.heartbeat.interval.ms", "1"},
		{"group.streams.assignment.interval.ms", "200"},
		{"group.streams.initial.rebalance.delay.ms", "200"},
		{"group.streams.num.standby.replicas", "1"},
	})
}

// sentryProperties let the sentry join a group of each protocol, without a delay.
func sentryProperties() []config.Property {
	return schedule.Properties([][2]string{
		{"group.coordinator.rebalance.protocols", "classic,consumer,streams"},
		{"group.initial.rebalance.delay.ms", "0"},
	})
}

// Hoarder is the host of the client that fills memory.state.max.bytes, and with guests its user.
// A node rejects the new state of the hoarder's whole principal, so no other client may share it.
const Hoarder = "hoarder"

// ownUserRule maps the certificate of a host to a user of the same name.
func ownUserRule(host string) string { return "RULE:^CN=" + host + "$/" + host + "/," }

// guestProperties let a client that is called the guest do what ACLs allow, and all others everything. Hosts are known by their certificates.
func guestProperties(o *schedule.ClusterOptions) (props []config.Property) {
	protocols := "PLAINTEXT:SSL,CONTROLLER:SSL"
	if o.Login > 0 {
		protocols = "PLAINTEXT:SSL,INNER:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"
	}
	if o.HasLoginListener() {
		protocols += ",LOGIN:SASL_PLAINTEXT"
	}
	rules, superUsers := auditorRule+ownUserRule(schedule.Guest), "User:family;User:node"
	if o.Hoard > 0 {
		rules, superUsers = rules+ownUserRule(Hoarder), superUsers+";User:"+Hoarder
	}
	return schedule.Properties([][2]string{
		{"listener.security.protocol.map", protocols},
		{"ssl.keystore.location", "own.pem"},
		{"ssl.principal.mapping.rules", rules + "RULE:^.*$/family/"},
		{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
		{"super.users", superUsers},
	})
}

// ProducerExpiry is longer than any clock jumps: producers that retry need to be known.
const ProducerExpiry = math.MaxInt32 * time.Millisecond

// properties is the node's server.properties.
func (n *Node) properties(o *schedule.ClusterOptions) (props []config.Property) {
	if o.IsRebuilt() {
		return n.rebuiltProperties(o)
	}
	add := func(key, value string) {
		props = append(props, config.Property{Key: key, Value: value, Origin: "sim"})
	}
	number := func(key string, value int64) { add(key, strconv.FormatInt(value, 10)) }
	roles, listeners := n.roles(o)
	number("node.id", int64(n.ID))
	add("process.roles", strings.Join(roles, ","))
	add("listeners", strings.Join(listeners, ","))
	if o.Controllers == 0 {
		add("controller.quorum.voters", voterList(o))
	} else {
		add("controller.quorum.bootstrap.servers", controllerList(o))
		add("controller.quorum.auto.join.enable", strconv.FormatBool(o.AutoJoin && n.IsController()))
	}
	if rack := schedule.RackOf(o, n.ID); rack != "" && n.IsBroker() {
		add("broker.rack", rack)
	}
	add("auto.create.topics.enable", "false")
	number("broker.session.timeout.ms", o.Session.Milliseconds())
	number("broker.heartbeat.interval.ms", o.Heartbeat.Milliseconds())
	number("replica.lag.time.max.ms", o.ReplicaLag.Milliseconds())
	number("replica.fetch.wait.max.ms", o.FetchWait.Milliseconds())
	number("metadata.log.max.record.bytes.between.snapshots", o.SnapshotBytes)
	number("producer.id.expiration.ms", ProducerExpiry.Milliseconds())
	number("leader.imbalance.check.interval.seconds", int64(o.AutoRebalance.Seconds()))
	if o.QuorumTimeout > 0 {
		number("controller.quorum.fetch.timeout.ms", o.QuorumTimeout.Milliseconds())
		number("controller.quorum.election.timeout.ms", o.QuorumTimeout.Milliseconds()/2)
	}
	if o.SegmentBytes > 0 {
		number("internal.metadata.log.segment.bytes", o.SegmentBytes)
	}
	if o := &n.Cluster.schedule.Options; o.HasNatives() {
		props = append(props, nativeProperties(o)...)
	} else {
		add("group.coordinator.rebalance.protocols", n.protocols(&o.Cluster)) // what has no such members is as it was before there were any
	}
	if o.Threads > 0 {
		props = append(props, streamsProperties()...)
	}
	if len(n.Cluster.schedule.Options.Groups) > 0 {
		props = append(props, groupProperties(&n.Cluster.schedule.Options)...)
	}
	if n.Cluster.schedule.Options.HasTransactions() {
		props = append(props, schedule.TransactionProperties()...)
	}
	if o := &n.Cluster.schedule.Options; o.HasShares() {
		props = append(props, o.ShareProperties()...)
	}
	if o := &n.Cluster.schedule.Options; o.HasTier() {
		props = append(props, tierProperties(&o.Tier)...)
	}
	if n.Cluster.schedule.Options.HasSentry() {
		props = append(props, sentryProperties()...)
	}
	number("internal.share.version", n.Cluster.schedule.Options.ShareVersion())
	if n.Cluster.schedule.Options.HasQuotas() {
		number("quota.window.num", schedule.QuotaWindows)
	}
	if o.RetentionCheck > 0 {
		number("log.retention.check.interval.ms", o.RetentionCheck.Milliseconds())
	}
	if o.LogDirs > 1 {
		add("log.dirs", dirNames(o.LogDirs))
	}
	if o.Login > 0 {
		props = append(props, loginProperties(o, n.IsBroker())...)
	}
	if o.Guests > 0 {
		props = append(props, guestProperties(o)...)
	}
	if o.HasLoginListener() {
		props = append(props, tokenProperties()...)
	}
	if o.CleanerBackoff > 0 {
		number("log.cleaner.backoff.ms", o.CleanerBackoff.Milliseconds())
	}
	if n.Cluster.schedule.Options.Live.On() && n.IsBroker() {
		props = n.listenLive(props)
	}
	props = withSweep(props, &n.Cluster.schedule.Options)
	return append(props, ownProperties(&n.Cluster.schedule.Options)...)
}

func voterList(o *schedule.ClusterOptions) string {
	var voters []string
	for _, id := range schedule.VoterIDs(o) {
		voters = append(voters, fmt.Sprintf("%d@%s:%d", id, schedule.NodeName(id), ControllerPort))
	}
	return strings.Join(voters, ",")
}

func controllerList(o *schedule.ClusterOptions) string {
	var servers []string
	for _, id := range schedule.ControllerIDs(o) {
		servers = append(servers, fmt.Sprintf("%s:%d", schedule.NodeName(id), ControllerPort))
	}
	return strings.Join(servers, ",")
}

// roles returns the node's process.roles and listeners.
func (n *Node) roles(o *schedule.ClusterOptions) (roles, listeners []string) {
	if n.IsBroker() {
		roles = append(roles, "broker")
		listeners = append(listeners, fmt.Sprintf("PLAINTEXT://%s:%d", n.Name, clientPort))
		if o.Login > 0 {
			listeners = append(listeners, n.innerListener())
		}
		if o.HasLoginListener() {
			listeners = append(listeners, fmt.Sprintf("LOGIN://%s:%d", n.Name, loginPort))
		}
	}
	if n.IsController() {
		roles = append(roles, "controller")
		listeners = append(listeners, fmt.Sprintf("CONTROLLER://%s:%d", n.Name, ControllerPort))
	}
	return roles, listeners
}

// IsController reports whether the node votes or may come to vote.
func (n *Node) IsController() bool {
	return slices.Contains(schedule.ControllerIDs(&n.Cluster.schedule.Options.Cluster), n.ID)
}

func (n *Node) IsBroker() bool {
	if o := &n.Cluster.schedule.Options.Cluster; o.IsRebuilt() {
		return o.Node(n.ID).Has("broker")
	}
	return n.ID < schedule.FirstVoter
}

// protocols are those of groups that a broker coordinates where no client speaks the newer one: in an old cluster some brokers know it
// already, and the last does not.
func (n *Node) protocols(o *schedule.ClusterOptions) string {
	if o.Metadata > 0 && int(n.ID) < o.Brokers {
		return "classic,consumer"
	}
	return "classic"
}
