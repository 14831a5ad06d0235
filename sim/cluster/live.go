package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/format/jaas"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/sim/schedule"
)

// livePort is where brokers listen to live clients. It is a listener of its own because it is
// advertised at an address outside of the simulation.
const livePort = 9095

// LiveAddr is where the host of live clients dials a broker.
func LiveAddr(id int32) network.Addr { return addrOf(schedule.NodeName(id), livePort) }

// listenLive adds the listener for live clients to a broker's configuration.
func (n *Node) listenLive(props []config.Property) []config.Property {
	const protocols = "listener.security.protocol.map"
	value := func(key, otherwise string) string {
		for _, p := range slices.Backward(props) {
			if p.Key == key {
				return p.Value
			}
		}
		return otherwise
	}
	listeners := value("listeners", "")
	advertised := slices.DeleteFunc(strings.Split(listeners, ","), func(l string) bool {
		return strings.HasPrefix(l, "CONTROLLER:")
	})
	o := &n.Cluster.schedule.Options
	at := o.Live.Addresses()[slices.Index(schedule.BrokerIDs(&o.Cluster), n.ID)]
	protocol := "PLAINTEXT"
	if o.Live.Users != "" {
		protocol, props = "SASL_PLAINTEXT", append(props, liveUsers(o.Live.Users)...)
	}
	return append(props, schedule.Properties([][2]string{
		{"listeners", fmt.Sprintf("%s,LIVE://%s", listeners, LiveAddr(n.ID))},
		{"advertised.listeners", strings.Join(append(advertised, "LIVE://"+at), ",")},
		{protocols, value(protocols, "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT") + ",LIVE:" + protocol},
	})...)
}

// liveUsers are the properties with which the listener authenticates users, "name,…".
func liveUsers(names string) []config.Property {
	plain := jaas.Module{Class: "PlainLoginModule", Options: map[string]string{}}
	for name := range strings.SplitSeq(names, ",") {
		plain.Options["user_"+name] = schedule.LivePassword
	}
	return schedule.Properties([][2]string{
		{"listener.name.live.sasl.enabled.mechanisms", "PLAIN"},
		{"listener.name.live.plain.sasl.jaas.config", jaas.Format(plain)},
	})
}

// ownProperties are those that the schedule gives every node.
func ownProperties(o *schedule.Options) (props []config.Property) {
	for _, p := range o.Properties {
		key, value, _ := strings.Cut(p, "=")
		props = append(props, config.Property{Key: key, Value: value, Origin: "property " + key})
	}
	return props
}
