package client

import (
	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// shareConfig returns the keys and values that the share group needs.
func shareConfig(o *schedule.Options) (config [][2]string) {
	if o.HasDeadLetters() {
		config = [][2]string{
			{"errors.deadletterqueue.topic.name", schedule.DeadLetterTopic},
			{"errors.deadletterqueue.copy.record.enable", "true"},
		}
	}
	if o.Shares.Committed > 0 {
		config = append(config, [2]string{"share.isolation.level", "read_committed"})
	}
	return config
}

// configure sets the group's configuration, and calls then when every broker has it.
func (s *sharer) configure(then func()) {
	config := shareConfig(&s.all.schedule.Options)
	if len(config) == 0 {
		then()
		return
	}
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	r := kmsg.NewIncrementalAlterConfigsRequestResource()
	r.ResourceType, r.ResourceName = kmsg.ConfigResourceTypeGroupConfig, schedule.ShareGroup
	for _, kv := range config {
		c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		c.Name, c.Value = kv[0], &kv[1]
		r.Configs = append(r.Configs, c)
	}
	req.Version, req.Resources = 1, append(req.Resources, r)
	s.Send(s.AnyBroker(), req, s.Timeout, AskerFunc(func(msg kmsg.Response, err error) {
		if err == nil {
			resp := msg.(*kmsg.IncrementalAlterConfigsResponse)
			err = kerr.ErrorForCode(resp.Resources[0].ErrorCode)
		}
		if err != nil {
			s.Loop.After(RetryBackoff, func() { s.configure(then) })
			return
		}
		s.awaitConfig(config[0][0], then)
	}), false)
}

// hasShareVersion reports whether the cluster has the level that the share group needs. An old
// cluster begins without it, and may be upgraded one level at a time.
func (a *Clients) hasShareVersion(img *metadata.Image) bool {
	return int64(img.Feature(api.ShareVersion)) >= a.schedule.Options.ShareVersion()
}

// awaitConfig waits until each broker has a key and that level. A leader without them would archive
// records without a dead letter, or deliver aborted ones.
func (s *sharer) awaitConfig(key string, then func()) {
	hasKey := func(img *metadata.Image) bool {
		_, ok := img.ConfigValue(metadata.ResourceGroup, schedule.ShareGroup, key)
		return ok && s.all.hasShareVersion(img)
	}
	for _, n := range s.all.cluster.Machines {
		running := n.Up() && n.Failed == nil && n.Broker.Image() != nil
		if n.IsBroker() && !n.Absent && !(running && hasKey(n.Broker.Image())) {
			s.Loop.After(RetryBackoff, func() { s.awaitConfig(key, then) })
			return
		}
	}
	then()
}
