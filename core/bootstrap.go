package core

import (
	"fmt"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/metadata"
)

// openController makes the controller. The metadata log of a new cluster begins with the records
// that the operator chose when formatting this directory.
func (b *Broker) openController(done func(error)) {
	b.quorum.ReadBootstrap(func(raw [][]byte, err error) {
		cfg := b.controllerConfig()
		cfg.KafkaRecovery = b.cfg.RecoveryRule() == config.RuleKafka
		cfg.RecoveryTimeout = b.cfg.RecoveryTimeout()
		cfg.FastFailover = controller.FastFailover{
			Enabled: b.cfg.FastFailover(), Listener: b.cfg.InterBrokerListener, Heartbeat: b.cfg.HeartbeatInterval,
			Silence: b.cfg.SilentFence(), ReplicaLag: b.cfg.ReplicaLagTimeMax,
		}
		cfg.HasOtherVoters = func() bool { return len(b.quorum.Voters()) > 1 }
		if err == nil {
			cfg.Bootstrap, err = parseBootstrap(raw)
		}
		if err != nil {
			done(fmt.Errorf("bootstrapping the metadata log: %w", err))
			return
		}
		b.controller = controller.New(&b.env, cfg, b.quorum)
		if cfg.FastFailover.Enabled {
			b.loader.Subscribe(func(img *metadata.Image, d *metadata.Delta) {
				b.controller.OnBrokersChanged(img, d.Brokers)
			})
		}
		done(b.quorum.Failure())
	})
}

// parseBootstrap reads the records that a directory was formatted with. A level of metadata.version that this release does not
// know is an error: no node of it could serve such a cluster.
func parseBootstrap(raw [][]byte) ([]metadata.Record, error) {
	records := make([]metadata.Record, len(raw))
	for n, b := range raw {
		r, err := metadata.Unmarshal(b)
		if err != nil {
			return nil, err
		}
		if f, ok := r.(*metadata.FeatureLevelRecord); ok && f.Name == metadata.MetadataVersion {
			if err := metadata.Version(f.FeatureLevel).Check(); err != nil {
				return nil, err
			}
		}
		records[n] = r
	}
	return records, nil
}
