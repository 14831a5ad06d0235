package api_test

import (
	"testing"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A client that has the address of another node is told to start anew (KIP-1242).
func TestAClientIsToldThatItMeansAnotherNode(t *testing.T) {
	c := start(t, 1)
	x := c.client()
	cluster := *ask[*kmsg.MetadataResponse](x, &kmsg.MetadataRequest{Version: 12}).ClusterID
	for _, a := range []struct {
		cluster *string
		node    int32
		want    *kerr.Error
	}{
		{nil, 7, nil}, {&cluster, 1, nil},
		{&cluster, 2, kerr.RebootstrapRequired}, {kmsg.StringPtr("other"), 1, kerr.RebootstrapRequired},
	} {
		req := &kmsg.ApiVersionsRequest{
			Version: 5, ClientSoftwareName: "a", ClientSoftwareVersion: "1", ClusterID: a.cluster, NodeID: a.node,
		}
		resp := ask[*kmsg.ApiVersionsResponse](x, req)
		c.code("ApiVersions", resp.ErrorCode, a.want)
		if (len(resp.ApiKeys) > 0) != (a.want == nil) {
			t.Errorf("%d keys with %v", len(resp.ApiKeys), a.want)
		}
		if a.want != nil {
			x.expectClosed()
			x = c.client()
		}
	}
}

// An upgrade does not wait any more for a controller that is gone (KIP-1312).
func TestAControllerIsUnregistered(t *testing.T) {
	features := []metadata.SupportedFeature{{Name: "metadata.version", Min: 7, Max: 33}}
	gone := &metadata.RegisterControllerRecord{ControllerID: 9, Features: features}
	c := startWith(t, 1, map[string]int16{"metadata.version": 32}, gone)
	x := c.client()
	unregister := func(id int32) int16 {
		req := &kmsg.UnregisterControllerRequest{ControllerID: id}
		return ask[*kmsg.UnregisterControllerResponse](x, req).ErrorCode
	}
	c.code("before 4.4-IV2", unregister(9), kerr.UnsupportedVersion)
	c.code("upgrade", ask[*kmsg.UpdateFeaturesResponse](
		x, updateFeature("metadata.version", 33, 1),
	).ErrorCode, nil)
	c.code("the active one", unregister(1), kerr.InvalidRequest)
	c.code("nobody", unregister(8), kerr.ControllerIDNotRegistered)
	c.code("the one that is gone", unregister(9), nil)
	c.code("again", unregister(9), kerr.ControllerIDNotRegistered)
}

// Each controller registers with its listeners and features (KIP-919). The cluster is upgraded when all
// of them can.
func TestAnUpgradeWaitsForControllers(t *testing.T) {
	old := &metadata.RegisterControllerRecord{
		ControllerID: 9, Features: []metadata.SupportedFeature{{Name: "metadata.version", Min: 7, Max: 32}},
	}
	c := startWith(t, 3, map[string]int16{"metadata.version": 32}, old)
	c.until("all are registered", func() bool { return c.registers(1) && c.registers(2) && c.registers(3) })
	own := c.nodes[0].broker.Image().Controller(2)
	if len(own.Endpoints) != 1 || own.Endpoints[0].Port != controllerPort {
		t.Errorf("controller 2 listens on %v", own.Endpoints)
	}
	upgrade := updateFeature("metadata.version", 33, 1)
	code := ask[*kmsg.UpdateFeaturesResponse](c.client(), upgrade).ErrorCode
	c.code("controller 9 cannot", code, kerr.InvalidUpdateVersion)
}

// A controller that is alive registers again when an operator has unregistered it (KIP-1312).
func TestALiveControllerRegistersAgain(t *testing.T) {
	c := startWith(t, 3, map[string]int16{"metadata.version": 33})
	c.until("it is registered", func() bool { return c.registers(2) })
	offset := c.nodes[0].broker.Image().Offset()
	req := &kmsg.UnregisterControllerRequest{ControllerID: 2}
	c.code("unregister", ask[*kmsg.UnregisterControllerResponse](c.client(), req).ErrorCode, nil)
	c.until("it is registered again", func() bool {
		return c.registers(2) && c.nodes[0].broker.Image().Offset() >= offset+2
	})
}

// registers reports whether the metadata has a registration of a controller.
func (c *cluster) registers(id int32) bool {
	return c.nodes[0].broker.Image().Controller(id) != nil
}
