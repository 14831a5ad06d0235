package core

import (
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
)

func TestRetentionCountsFromTheWriteOnlyIfNoLevelSetsIt(t *testing.T) {
	type values = map[string]string
	for name, x := range map[string]struct {
		file    config.Property
		dynamic config.Dynamic
		topic   values
		want    bool
	}{
		"nothing":  {want: true},
		"the size": {topic: values{"retention.bytes": "1"}, want: true},
		"topic":    {topic: values{"retention.ms": "604800000"}},
		"compact":  {topic: values{"cleanup.policy": "compact"}},
		"broker":   {dynamic: config.Dynamic{Broker: values{"log.retention.ms": "604800000"}}},
		"cluster":  {dynamic: config.Dynamic{Cluster: values{"log.retention.ms": "604800000"}}},
		"file":     {file: config.Property{Key: "log.retention.hours", Value: "168"}},
		"profile":  {file: config.Property{Key: config.KeyDefaults, Value: config.DefaultsKafka}},
	} {
		var file []config.Property
		if x.file.Key != "" {
			file = append(file, x.file)
		}
		cfg, _, err := config.Parse(file)
		if err != nil {
			t.Fatal(err)
		}
		log := TopicLogConfig(cfg.TopicConfig(x.topic, x.dynamic), env.Memory{})
		if log.RetainsFromWrite != x.want || log.HasOwnDefaults != (name != "profile") {
			t.Errorf("%s: from the write %t, own defaults %t",
				name, log.RetainsFromWrite, log.HasOwnDefaults)
		}
	}
}
