package api

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// cordonFault is why a broker's log directories cannot be cordoned as a client asks (KIP-1066); value is nil if it
// takes something back.
//
// The broker concerned judges it, since only it knows its directories. A client that speaks to a controller itself can
// therefore name no more than is cordoned already.
func (k *call) cordonFault(kind kmsg.ConfigResourceType, name, key string, value *string) error {
	switch {
	case kind != kmsg.ConfigResourceTypeBroker || key != config.CordonedLogDirs || value == nil:
		return nil
	case name == "":
		return fmt.Errorf("%s must be set per broker, not as a cluster-wide default: %w", key, kerr.InvalidRequest)
	case !k.controllerSide:
		if err := k.server.Config.CheckCordoned(*value); err != nil {
			return fmt.Errorf("%w: %w", err, kerr.InvalidRequest)
		}
	case k.conn != nil && !k.client.isNode && k.server.Controller.Active():
		now, _ := k.server.Controller.Image().ConfigValue(metadata.ResourceBroker, name, key)
		cordoned := config.SplitList(now)
		if slices.ContainsFunc(config.SplitList(*value), func(dir string) bool { return !slices.Contains(cordoned, dir) }) {
			return fmt.Errorf("%s: a controller cannot validate a broker's log directories; "+
				"send the request to that broker: %w", key, kerr.InvalidConfig)
		}
	}
	return nil
}

func (k *call) replacementFault(r *kmsg.AlterConfigsRequestResource) error {
	for _, c := range r.Configs {
		if err := k.cordonFault(r.ResourceType, r.ResourceName, c.Name, c.Value); err != nil {
			return err
		}
	}
	return nil
}

func (k *call) alterationFault(r *kmsg.IncrementalAlterConfigsRequestResource) error {
	for _, c := range r.Configs {
		if c.Op == kmsg.IncrementalAlterConfigOpDelete || c.Op == kmsg.IncrementalAlterConfigOpSubtract {
			continue
		}
		if err := k.cordonFault(r.ResourceType, r.ResourceName, c.Name, c.Value); err != nil {
			return err
		}
	}
	return nil
}
