package daemon

import (
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// reloadAll takes the configuration anew, as far as it may change while the nodes run.
func reloadAll(nodes []*node, again func() ([]*config.Config, error), log *Logger) {
	configs, err := again()
	if err != nil || len(configs) != len(nodes) {
		log.printf(levelError, "reload failed, the configuration is unchanged: %v", err)
		return
	}
	for i, n := range nodes {
		n.loop.Post(func() { n.reload(configs[i]) })
	}
}

func (n *node) reload(newer *config.Config) {
	changed, waiting := n.broker.Reload(newer)
	n.monitor.profiles.isEnabled.Store(n.cfg.Profiles())
	switch {
	case len(changed) > 0:
		n.logf(levelInfo, "reloaded: %s", strings.Join(changed, ", "))
	case len(waiting) == 0:
		n.logf(levelInfo, "reloaded: nothing has changed")
	}
	if len(waiting) > 0 {
		n.logf(levelWarn, "reloaded: the changes to %s take effect after a restart", strings.Join(waiting, ", "))
	}
}
