package controller

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/metadata"
)

func TestABrokerResourceIsNamedByAKnownNodeID(t *testing.T) {
	const key = "log.cleaner.threads"
	w := newWorld(t, nil)
	w.up(0, 1)
	for name, want := range map[string]error{
		"": nil, "0": nil, "1": nil, "100": nil, "2": kerr.BrokerIDNotRegistered,
		"-1": kerr.InvalidRequest, "x": kerr.InvalidRequest, "4294967296": kerr.InvalidRequest,
	} {
		code := w.setConfig(kmsg.ConfigResourceTypeBroker, name, key,
			kmsg.IncrementalAlterConfigOpSet, "2")
		_, isSet := w.committed.ConfigValue(metadata.ResourceBroker, name, key)
		if err := kerr.ErrorForCode(code); err != want || isSet != (want == nil) {
			t.Errorf("broker %q: %v, set: %t; want %v", name, err, isSet, want)
		}
	}
}
