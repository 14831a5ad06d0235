package api

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A node validates new TLS stores before the controller records their configs (KIP-226), because
// only the node can read its files. Without this, a misspelt path would be stored.

// storeChange is one resource of a request that may change this node's TLS stores.
type storeChange struct {
	index    int                // of the resource in the request
	name     string             // this node's id, or empty for the default of all brokers
	replaces bool               // all other configs of the resource are deleted
	values   map[string]*string // nil: the key is deleted
}

// validateAlteredStores sets the fault of each resource whose new stores this node cannot use.
// It calls done at once if there is nothing to read.
func (k *call) validateAlteredStores(
	req *kmsg.IncrementalAlterConfigsRequest, faults []error, done func(),
) {
	var changes []storeChange
	for i, r := range req.Resources {
		if faults[i] != nil || !k.mayChangeStores(r.ResourceType, r.ResourceName) {
			continue
		}
		change := storeChange{i, r.ResourceName, false, map[string]*string{}}
		for _, c := range r.Configs {
			switch c.Op {
			case kmsg.IncrementalAlterConfigOpSet:
				change.values[c.Name] = c.Value
			case kmsg.IncrementalAlterConfigOpDelete:
				change.values[c.Name] = nil
			}
		}
		changes = append(changes, change)
	}
	k.server.validateStores(changes, faults, done)
}

// validateReplacedStores is validateAlteredStores for AlterConfigs.
func (k *call) validateReplacedStores(req *kmsg.AlterConfigsRequest, faults []error, done func()) {
	var changes []storeChange
	for i, r := range req.Resources {
		if faults[i] != nil || !k.mayChangeStores(r.ResourceType, r.ResourceName) {
			continue
		}
		change := storeChange{i, r.ResourceName, true, map[string]*string{}}
		for _, c := range r.Configs {
			change.values[c.Name] = c.Value
		}
		changes = append(changes, change)
	}
	k.server.validateStores(changes, faults, done)
}

// mayChangeStores reports whether a resource holds configs of this node, and the client may alter
// them. A client without that permission must learn nothing about the node's files.
func (k *call) mayChangeStores(kind kmsg.ConfigResourceType, name string) bool {
	s := k.server
	_, canValidate := s.Env.Net.(network.StoreValidator)
	isOwn := name == "" || name == strconv.Itoa(int(s.Config.NodeID))
	return canValidate && kind == kmsg.ConfigResourceTypeBroker && isOwn &&
		len(s.Config.TLSListeners()) > 0 && k.configsRefusal(kind, name) == nil
}

// validateStores validates one listener at a time, so that a request occupies one goroutine.
func (s *Server) validateStores(changes []storeChange, faults []error, done func()) {
	type check struct {
		index    int
		listener string
		settings map[string]string
	}
	var checks []check
	for _, change := range changes {
		current := DynamicConfig(s.Config, s.Image())
		proposed := change.applyTo(current)
		for _, listener := range s.Config.TLSListeners() {
			settings := s.Config.TLSSettings(listener, proposed)
			if change.sets(listener) || !maps.Equal(settings, s.Config.TLSSettings(listener, current)) {
				checks = append(checks, check{change.index, listener, settings})
			}
		}
	}
	var next func()
	next = func() {
		if len(checks) == 0 {
			done()
			return
		}
		c := checks[0]
		checks = checks[1:]
		s.Env.Net.(network.StoreValidator).ValidateStores(c.listener, c.settings, func(err error) {
			if err != nil && faults[c.index] == nil {
				faults[c.index] = fmt.Errorf("listener %s: %w: %w", c.listener, err, kerr.InvalidRequest)
			}
			next()
		})
	}
	next()
}

func (c *storeChange) applyTo(d config.Dynamic) config.Dynamic {
	target := &d.Broker
	if c.name == "" {
		target = &d.Cluster
	}
	values := map[string]string{}
	if !c.replaces {
		maps.Copy(values, *target)
	}
	for key, value := range c.values { // order: another map
		if value == nil {
			delete(values, key)
		} else {
			values[key] = *value
		}
	}
	*target = values
	return d
}

// sets reports whether the change names an ssl.* key of a listener. Operators set a key to the
// value that it has to make a broker read a renewed file.
func (c *storeChange) sets(listener string) bool {
	prefix := "listener.name." + strings.ToLower(listener) + ".ssl."
	return slices.ContainsFunc(slices.Sorted(maps.Keys(c.values)), func(key string) bool {
		return strings.HasPrefix(key, prefix)
	})
}

// withoutFaults returns the resources that have no fault.
func withoutFaults[R any](all []R, faults []error) []R {
	rest := make([]R, 0, len(all))
	for i := range all {
		if faults[i] == nil {
			rest = append(rest, all[i])
		}
	}
	return rest
}

// IsInformed reports whether this node has applied the metadata that was committed when it started.
func (s *Server) IsInformed() bool { return s.isInformed() }
