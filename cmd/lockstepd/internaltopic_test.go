package main

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestInternalTopicThatCannotBeCreatedIsLoggedWithItsKey(t *testing.T) {
	t.Parallel()
	address := fmt.Sprintf("127.0.0.1:%d", freePorts(t, 1)[0])
	p := newProc(t, "container", "container", "KAFKA_LOG_DIRS=data",
		"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3",
		"KAFKA_LISTENERS=PLAINTEXT://"+address+",CONTROLLER://127.0.0.1:0")
	p.start()
	p.awaitLog("Transitioning from RECOVERY to RUNNING")
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for coordinatorType, key := range []string{
		"offsets.topic.replication.factor", "transaction.state.log.replication.factor",
		"share.coordinator.state.topic.replication.factor",
	} {
		req := kmsg.NewPtrFindCoordinatorRequest()
		req.CoordinatorType, req.CoordinatorKeys = int8(coordinatorType), []string{"g:3WJxn9OSRL-Qr8Zu7PFllQ:0"}
		if _, err := client.SeedBrokers()[0].Request(t.Context(), req); err != nil {
			t.Fatal(err)
		}
		p.awaitLog(key + " is 3: start that many brokers, or lower it")
	}
}
