package config

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// GroupKeys are the keys of a group, of whatever protocol, sorted by name (Kafka's GroupConfig). Each that is the default of all
// groups has a broker key as its synonym.
var GroupKeys = []Key{
	{Name: "consumer.assignment.interval.ms", Type: Int, Default: "1000", Max: math.MaxInt32, Doc: "Minimum time between two assignments of the group.", Synonyms: same("group.consumer.assignment.interval.ms")},
	{Name: "consumer.assignor.offload.enable", Type: Boolean, Default: "true", Inert: true, Hidden: true},
	{Name: "consumer.heartbeat.interval.ms", Type: Int, Default: "5000", Min: 1, Max: math.MaxInt32, Doc: "Heartbeat interval of members of the group.", Synonyms: same("group.consumer.heartbeat.interval.ms")},
	{Name: "consumer.session.timeout.ms", Type: Int, Default: "45000", Min: 1, Max: math.MaxInt32, Doc: "Time without a heartbeat after which a member of the group expires.", Synonyms: same("group.consumer.session.timeout.ms")},
	{
		Name: "errors.deadletterqueue.copy.record.enable", Type: Boolean, Default: "false",
		Doc: "Whether a dead letter includes the key and value of the archived record.",
	},
	{
		Name: "errors.deadletterqueue.topic.name", Type: String, Default: "",
		Doc: "Dead-letter topic for records that the share group archives: rejected ones, and " +
			"those that reached share.delivery.count.limit. Empty: none.",
	},
	{Name: "share.assignment.interval.ms", Type: Int, Default: "1000", Max: math.MaxInt32, Doc: "Minimum time between two assignments of the group.", Synonyms: same("group.share.assignment.interval.ms")},
	{Name: "share.assignor.offload.enable", Type: Boolean, Default: "true", Inert: true, Hidden: true},
	{
		Name: "share.auto.offset.reset", Type: String, Default: "latest",
		Doc: "Where the group starts in a new partition: earliest, latest, or by_duration: and an ISO 8601 duration.",
	},
	{Name: "share.delivery.count.limit", Type: Int, Default: "5", Min: 2, Max: math.MaxInt32, Doc: "Maximum number of deliveries of a record.", Synonyms: same("group.share.delivery.count.limit")},
	{Name: "share.heartbeat.interval.ms", Type: Int, Default: "5000", Min: 1, Max: math.MaxInt32, Doc: "Heartbeat interval of members of the group.", Synonyms: same("group.share.heartbeat.interval.ms")},
	{
		Name: "share.isolation.level", Type: String, Default: "read_uncommitted",
		Values: []string{"read_committed", "read_uncommitted"},
		Doc:    "read_committed withholds the records of aborted and open transactions.",
	},
	{Name: "share.partition.max.record.locks", Type: Int, Default: "2000", Min: 100, Max: math.MaxInt32, Doc: "Maximum number of records of a partition that the group has in flight.", Synonyms: same("group.share.partition.max.record.locks")},
	{Name: "share.record.lock.duration.ms", Type: Int, Default: "30000", Min: 1000, Max: math.MaxInt32, Doc: "Time after which a member's lock on an acquired record expires.", Synonyms: same("group.share.record.lock.duration.ms")},
	{
		Name: "share.renew.acknowledge.enable", Type: Boolean, Default: "true",
		Doc: "Whether a member may renew its lock on a record (KIP-1222).",
	},
	{Name: "share.session.timeout.ms", Type: Int, Default: "45000", Min: 1, Max: math.MaxInt32, Doc: "Time without a heartbeat after which a member of the group expires.", Synonyms: same("group.share.session.timeout.ms")},
	{Name: "streams.acceptable.recovery.lag", Type: Long, Default: "10000", Max: anyLong, Doc: "Maximum lag, in records, with which a restored task can become active.", Hidden: true, Synonyms: same("group.streams.acceptable.recovery.lag")},
	{Name: "streams.assignment.interval.ms", Type: Int, Default: "1000", Max: math.MaxInt32, Doc: "Minimum time between two assignments of the group.", Synonyms: same("group.streams.assignment.interval.ms")},
	{
		Name: "streams.assignor.name", Type: String, Default: "sticky", Values: []string{"sticky"},
		Doc: "Task assignor of the group.", Synonyms: same("group.streams.assignors"),
	},
	{Name: "streams.assignor.offload.enable", Type: Boolean, Default: "true", Inert: true, Hidden: true},
	{Name: "streams.heartbeat.interval.ms", Type: Int, Default: "5000", Min: 1, Max: math.MaxInt32, Doc: "Heartbeat interval of members of the group.", Synonyms: same("group.streams.heartbeat.interval.ms")},
	{Name: "streams.initial.rebalance.delay.ms", Type: Int, Default: "3000", Max: math.MaxInt32, Doc: "Time that the group waits for more members before its first assignment.", Synonyms: same("group.streams.initial.rebalance.delay.ms")},
	{Name: "streams.num.standby.replicas", Type: Int, Default: "0", Max: math.MaxInt32, Doc: "Number of standby replicas of each task.", Synonyms: same("group.streams.num.standby.replicas")},
	{Name: "streams.num.warmup.replicas", Type: Int, Default: "2", Max: math.MaxInt32, Inert: true, Hidden: true},
	{Name: "streams.rack.aware.assignment.tags", Type: List, Default: "", Doc: "Client tags that members should set. A member without them gets a status in its heartbeat response.", Synonyms: same("group.streams.rack.aware.assignment.tags")},
	{Name: "streams.session.timeout.ms", Type: Int, Default: "45000", Min: 1, Max: math.MaxInt32, Doc: "Time without a heartbeat after which a member of the group expires.", Synonyms: same("group.streams.session.timeout.ms")},
	{Name: "streams.task.offset.interval.ms", Type: Int, Default: "60000", Min: 1, Max: math.MaxInt32, Doc: "Interval at which members report their task offsets.", Hidden: true, Synonyms: same("group.streams.task.offset.interval.ms")},
}

// groupBound keeps a group's value between two values of the broker's; an empty key is no bound.
type groupBound struct{ key, least, most string }

var groupBounds = []groupBound{
	{"consumer.assignment.interval.ms", "group.consumer.min.assignment.interval.ms", "group.consumer.max.assignment.interval.ms"},
	{"consumer.heartbeat.interval.ms", "group.consumer.min.heartbeat.interval.ms", "group.consumer.max.heartbeat.interval.ms"},
	{"consumer.session.timeout.ms", "group.consumer.min.session.timeout.ms", "group.consumer.max.session.timeout.ms"},
	{
		"share.assignment.interval.ms", "group.share.min.assignment.interval.ms",
		"group.share.max.assignment.interval.ms",
	},
	{"share.delivery.count.limit", "group.share.min.delivery.count.limit", "group.share.max.delivery.count.limit"},
	{"share.heartbeat.interval.ms", "group.share.min.heartbeat.interval.ms", "group.share.max.heartbeat.interval.ms"},
	{
		"share.partition.max.record.locks", "group.share.min.partition.max.record.locks",
		"group.share.max.partition.max.record.locks",
	},
	{
		"share.record.lock.duration.ms", "group.share.min.record.lock.duration.ms",
		"group.share.max.record.lock.duration.ms",
	},
	{"share.session.timeout.ms", "group.share.min.session.timeout.ms", "group.share.max.session.timeout.ms"},
	{
		"streams.assignment.interval.ms", "group.streams.min.assignment.interval.ms",
		"group.streams.max.assignment.interval.ms",
	},
	{"streams.heartbeat.interval.ms", "group.streams.min.heartbeat.interval.ms", "group.streams.max.heartbeat.interval.ms"},
	{"streams.num.standby.replicas", "", "group.streams.max.standby.replicas"},
	{"streams.session.timeout.ms", "group.streams.min.session.timeout.ms", "group.streams.max.session.timeout.ms"},
	{"streams.task.offset.interval.ms", "group.streams.min.task.offset.interval.ms", ""},
}

// of reads the bounds from a broker's configuration.
func (b *groupBound) of(c *Config) (least, most int64) {
	least, most = 0, math.MaxInt64
	if b.least != "" {
		least = c.number(b.least)
	}
	if b.most != "" {
		most = c.number(b.most)
	}
	return least, most
}

// GroupValue is the value that a group obeys. A broker may have got other bounds after the group got its
// value: the nearest one within them holds.
func (c *Config) GroupValue(key string, group map[string]string, dynamic Dynamic) string {
	e := c.appendGroupChain(make([]Entry, 0, usualChain), key, group, dynamic)[0]
	if e.Source != SourceGroup {
		return e.Value
	}
	i := slices.IndexFunc(groupBounds, func(b groupBound) bool { return b.key == key })
	if i < 0 {
		return e.Value
	}
	n, _ := strconv.ParseInt(e.Value, 10, 64) // checked when it was set
	least, most := groupBounds[i].of(c)
	return strconv.FormatInt(min(max(n, least), most), 10)
}

// CheckGroup says what is wrong with all configs of a group together, each of which was checked: the broker bounds some of
// them, and a session must outlast a heartbeat.
func (c *Config) CheckGroup(configs map[string]string) error {
	for _, b := range groupBounds {
		v, ok := configs[b.key]
		if !ok {
			continue
		}
		least, most := b.of(c)
		if n, _ := strconv.ParseInt(FindGroup(b.key).Normal(v), 10, 64); n < least || n > most {
			return fmt.Errorf("%s: %d is not between %d and %d", b.key, n, least, most)
		}
	}
	if reset := configs["share.auto.offset.reset"]; reset != "" && reset != "earliest" && reset != "latest" && !strings.HasPrefix(reset, "by_duration:") {
		return fmt.Errorf("share.auto.offset.reset: %q is neither earliest nor latest nor by_duration:<duration>", reset)
	}
	if name := configs["errors.deadletterqueue.topic.name"]; strings.HasPrefix(name, "__") {
		return fmt.Errorf("errors.deadletterqueue.topic.name: %s begins with __, as only internal topics do", name)
	}
	for _, kind := range []string{"consumer", "share", "streams"} {
		session, heartbeat := kind+".session.timeout.ms", kind+".heartbeat.interval.ms"
		if c.groupNumber(configs, session) <= c.groupNumber(configs, heartbeat) {
			return fmt.Errorf("%s must be greater than %s", session, heartbeat)
		}
	}
	return nil
}

func (c *Config) groupNumber(configs map[string]string, key string) int64 {
	n, _ := strconv.ParseInt(FindGroup(key).Normal(c.GroupChain(key, configs, Dynamic{})[0].Value), 10, 64)
	return n
}

// number is the static value of a broker key that may have no effect of its own.
func (c *Config) number(key string) int64 {
	v, _ := c.BrokerValue(key, Dynamic{})
	n, _ := strconv.ParseInt(v, 10, 64)
	return n
}
