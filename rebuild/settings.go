package rebuild

import (
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// ofNode are the beginnings of keys that say where a node is, and how clients and other nodes reach
// it: the copies say that.
var ofNode = []string{
	"node.id", "broker.id", "broker.rack", "process.roles", "log.dir", "metadata.log.dir",
	"listener", "advertised.", "inter.broker.", "controller.listener", "controller.quorum.voters",
	"controller.quorum.bootstrap", "security.", "ssl.", "sasl.", "authorizer.", "super.users",
	"early.start.", "allow.everyone.", "principal.", "delegation.", "connections.max.reauth.",
	"http.", "metric", "config.providers",
	// The simulation has a store of its own, and a recording must not have the real credentials.
	"rsm.config.", "remote.log.storage.manager.", "remote.log.metadata.manager.",
}

// Properties are the lines of a server.properties by which a node of the simulation can go, as
// "key=value".
func Properties(name, text string) ([]string, error) {
	all, err := config.ParseProperties(name, text)
	if err != nil {
		return nil, err
	}
	var taken []string
	for _, p := range all {
		if config.FindBroker(p.Key) != nil && !isOfNode(p.Key) {
			taken = append(taken, p.Key+"="+p.Value)
		}
	}
	return taken, nil
}

func isOfNode(key string) bool {
	for _, begin := range ofNode {
		if strings.HasPrefix(key, begin) {
			return true
		}
	}
	return false
}
