package backup

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type denyingClient struct{}

func (denyingClient) Request(int32, kmsg.Request) (kmsg.Response, error) {
	return nil, kerr.ClusterAuthorizationFailed
}

func TestFollowerAcceptsNoCutAfterItsSettingsHaveFailed(t *testing.T) {
	clock := &stoppedClock{}
	f := NewFollower(FollowerOptions{Options: Options{Host: clock, Client: denyingClient{}}})
	f.cluster.view, f.settings = &view{}, &Settings{}
	if !f.Has(&Cut{}) {
		t.Fatal("the follower lacks an empty cut")
	}
	clock.now = clock.now.Add(time.Second)
	if err := f.keepSettings(f.cluster.view); err == nil || f.Has(&Cut{}) {
		t.Errorf("the follower accepts a cut with settings that it could not read again: %v", err)
	}
}
