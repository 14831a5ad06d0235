package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// WriteProperties returns the path of the node's server.properties. It writes the file only after
// a change, so a timed restart does not wait for the disk.
func (n *Node) WriteProperties() (file string, err error) {
	file = filepath.Join(n.Dir, "server.properties")
	text := strings.Join(n.properties(), "\n") + "\n"
	if text == n.written {
		return file, nil
	}
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		return "", err
	}
	n.written = text
	return file, nil
}

// properties are the same for both brokers. The harness adds only what makes the nodes a cluster,
// because recorded figures depend on every other key. Of two lines with one key, the last counts.
func (n *Node) properties() []string {
	roles, listeners := "broker", "PLAINTEXT://"+n.Addr
	if int(n.ID) <= n.cluster.controllers {
		roles += ",controller"
		listeners += ",CONTROLLER://" + n.ControllerAddr
	}
	if n.SecondListener != "" {
		listeners += "," + n.SecondListener + "://" + n.SecondAddr
	}
	return slices.Concat([]string{
		fmt.Sprint("node.id=", n.ID),
		"process.roles=" + roles,
		"listeners=" + listeners,
		"controller.listener.names=CONTROLLER",
		n.cluster.quorum(),
		"log.dirs=" + n.DataDir,
	}, n.cluster.Settings, n.Settings)
}

// quorum returns the property by which a node finds the controllers.
func (c *Cluster) quorum() string {
	var servers, voters []string
	for _, n := range c.Nodes[:c.controllers] {
		servers = append(servers, n.ControllerAddr)
		voters = append(voters, fmt.Sprint(n.ID, "@", n.ControllerAddr))
	}
	if c.Dynamic {
		return "controller.quorum.bootstrap.servers=" + strings.Join(servers, ",")
	}
	return "controller.quorum.voters=" + strings.Join(voters, ",")
}
