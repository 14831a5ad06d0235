package sharestate

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/internal/groupfence"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The coordinator's broker may hear of a new topic later than others. That is no reason to fail what an
// administrator or a member wants; that the topic is deleted is one.
func TestTheCoordinatorMayNotKnowATopicYet(t *testing.T) {
	for _, test := range []struct {
		name  string
		topic byte // of the key
		want  error
		sent  int
	}{{"new", 1, nil, 3}, {"deleted", 9, kerr.UnknownTopicOrPartition, 1}} {
		t.Run(test.name, func(t *testing.T) {
			image := metadata.NewImage()
			for i, name := range []string{"t", "states", "__consumer_offsets"} {
				id := [16]byte{byte(i) + 1}
				for _, r := range []metadata.Record{
					&metadata.TopicRecord{Name: name, TopicID: id}, &metadata.PartitionRecord{TopicID: id, Leader: 1},
				} {
					if err := image.Apply(r); err != nil {
						t.Fatal(err)
					}
				}
			}
			world, sent := virtual.New(1), 0
			c := &Client{
				Env: &env.Env{Loop: world.Node(1)}, NodeID: 1, Topic: "states",
				Image: func() *metadata.Image { return image },
				Send: func(_ int32, req kmsg.Request, done func(kmsg.Response, error)) {
					sent++
					resp := req.ResponseKind().(*kmsg.InitializeShareGroupStateResponse)
					p := kmsg.NewInitializeShareGroupStateResponseTopicPartition()
					if sent < 3 {
						p.ErrorCode = kerr.UnknownTopicOrPartition.Code
					}
					x := kmsg.NewInitializeShareGroupStateResponseTopic()
					x.Partitions = append(x.Partitions, p)
					resp.Topics = append(resp.Topics, x)
					done(resp, nil)
				},
			}
			got := error(kerr.RequestTimedOut)
			c.Prepare(Key{Group: "g", Topic: [16]byte{test.topic}}, 1, -1, func(err error) { got = err })
			world.RunUntil(world.Now().Add(time.Second))
			if got != test.want || sent != test.sent {
				t.Errorf("%v after %d requests, want %v after %d", got, sent, test.want, test.sent)
			}
		})
	}
}

// Clients try again what fails with this error, and not what fails with one that is unknown to them.
func TestACoordinatorWithoutALeaderIsNotAvailable(t *testing.T) {
	world, got := virtual.New(1), error(nil)
	c := &Client{Env: &env.Env{Loop: world.Node(1)}, Image: metadata.NewImage, Create: func() {}}
	c.Write(Key{Group: "g"}, &Write{}, func(err error) { got = err })
	world.RunUntil(world.Now().Add(time.Minute))
	if got != kerr.CoordinatorNotAvailable {
		t.Errorf("%v", got)
	}
}

func TestAGroupsFormerCoordinatorRetriesNoChange(t *testing.T) {
	for name, change := range map[string]func(*Client, func(error)){
		"initialize": func(c *Client, done func(error)) { c.Prepare(Key{Group: "g"}, 1, 0, done) },
		"delete":     func(c *Client, done func(error)) { c.Forget(Key{Group: "g"}, done) },
	} {
		imageWith := func(epoch int32) *metadata.Image {
			image := metadata.NewImage()
			for i, name := range []string{"__consumer_offsets", "states"} {
				id := [16]byte{byte(i) + 1}
				if err := errors.Join(image.Apply(&metadata.TopicRecord{Name: name, TopicID: id}),
					image.Apply(&metadata.PartitionRecord{TopicID: id, Leader: 1, LeaderEpoch: epoch})); err != nil {
					t.Fatal(err)
				}
			}
			return image
		}
		world, image, sent := virtual.New(1), imageWith(1), 0
		c := &Client{
			Env: &env.Env{Loop: world.Node(1)}, NodeID: 1, Topic: "states",
			Image: func() *metadata.Image { return image },
			Send: func(_ int32, req kmsg.Request, done func(kmsg.Response, error)) {
				tags := reflect.ValueOf(req).Elem().FieldByName("UnknownTags").Addr().Interface()
				if groupfence.Admits(imageWith(2), "g", tags.(*kmsg.Tags)) {
					t.Errorf("%s: the request is valid in the next epoch", name)
				}
				if sent++; sent == 3 {
					image = imageWith(2)
				}
				done(nil, kerr.CoordinatorNotAvailable)
			},
		}
		var got error
		change(c, func(err error) { got = err })
		world.RunUntil(world.Now().Add(time.Minute))
		if sent != 3 || got != kerr.NotCoordinator {
			t.Errorf("%s: %d requests and %v, want 3 and NOT_COORDINATOR", name, sent, got)
		}
	}
}

func TestABrokerThatDoesNotCoordinateAGroupSendsNoChange(t *testing.T) {
	image, id := metadata.NewImage(), [16]byte{1}
	if err := errors.Join(image.Apply(&metadata.TopicRecord{Name: "__consumer_offsets", TopicID: id}),
		image.Apply(&metadata.PartitionRecord{TopicID: id, Leader: 2})); err != nil {
		t.Fatal(err)
	}
	c := &Client{
		NodeID: 1, Topic: "__consumer_offsets", Image: func() *metadata.Image { return image },
		Send: func(_ int32, _ kmsg.Request, _ func(kmsg.Response, error)) { t.Error("it has sent one") },
	}
	var got error
	if c.Forget(Key{Group: "g"}, func(err error) { got = err }); got != kerr.NotCoordinator {
		t.Errorf("%v, want NOT_COORDINATOR", got)
	}
}
