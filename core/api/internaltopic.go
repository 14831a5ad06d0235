package api

import (
	"fmt"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
)

// internalTopic returns how the broker creates a topic that it needs itself; nil for other topics.
func (s *Server) internalTopic(name string) *config.InternalTopic {
	return s.Config.InternalAmong(s.expectedBrokers(), name)
}

// reportInternalTopic emits why an internal topic was not created. Clients only see that their
// coordinator is not available, and retry without an error.
func (s *Server) reportInternalTopic(name string, err *kerr.Error, message string) {
	users := "consumer groups"
	switch name {
	case config.TransactionState:
		users = "transactions"
	case config.ShareGroupState:
		users = "share groups"
	case config.RemoteLogMetadata:
		users = "copies to the object store"
	}
	keys, _ := config.ReplicationKeysOf(name)
	factor := s.internalTopic(name).ReplicationFactor
	note := fmt.Sprintf("%s; %s do not work until the topic exists", message, users)
	if err == kerr.InvalidReplicationFactor {
		note += fmt.Sprintf(". %s is %d: start that many brokers, or lower it", keys.Replicas, factor)
	}
	s.reportUncreated(name, factor, note)
}

func (s *Server) reportUncreated(name string, factor int16, note string) {
	s.Env.Event.Emit(&event.Event{
		Kind: event.InternalTopicFailed, Peer: -1, Epoch: -1, Offset: -1,
		Topic: name, Len: int64(factor), Note: note,
	})
}
