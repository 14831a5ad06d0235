package core

import (
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/internal/tier"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// openTier starts tiered storage if the broker has it.
func (b *Broker) openTier() {
	if !b.cfg.TieredEnabled() {
		return
	}
	b.tier = tier.New(b.forRetention(b.env), b.tierConfig(), tier.Needs{
		Image:         b.loader.Image,
		Replicas:      b.replicas,
		Heartbeats:    func() int64 { return b.lifecycle.heartbeats },
		SetSegments:   b.logs.SetRemoteSegments,
		MetadataTopic: config.RemoteLogMetadata,
		Create:        func() { b.server.CreateInternal(config.RemoteLogMetadata) },
		Send: func(id int32, req kmsg.Request, done func(kmsg.Response, error)) {
			b.server.AskBroker(id, req, done)
		},
	})
	b.loader.Subscribe(b.tier.Apply)
}

func (b *Broker) stopTier() {
	if b.tier != nil {
		b.tier.Stop()
	}
}
