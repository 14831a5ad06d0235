package daemon

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/core/event"
)

// longestName is how many characters of a name that a client chose a line shows. A group id may
// have 32,767.
const longestName = 255

// quotedName quotes a name that a client chose, so that it cannot end the line or forge another.
func quotedName(name string) string {
	if runes := []rune(name); len(runes) > longestName {
		return fmt.Sprintf("%q...", string(runes[:longestName]))
	}
	return fmt.Sprintf("%q", name)
}

func groupOf(e *event.Event) any  { return e.GroupType.String() + " group " + quotedName(e.Group) }
func memberOf(e *event.Event) any { return quotedName(e.Member) }
func topicOf(e *event.Event) any  { return quotedName(e.Topic) }

func transactionOf(e *event.Event) any {
	return fmt.Sprintf("transactional id %s (producer id %d, epoch %d)",
		quotedName(e.TransactionalID), e.ProducerID, e.Epoch)
}

// reasonTexts explain the reasons. MEMBER stands for the event's member.
var reasonTexts = map[event.Reason]string{
	event.ReasonJoined:         "MEMBER joined",
	event.ReasonLeft:           "MEMBER left",
	event.ReasonSessionTimeout: "MEMBER sent no heartbeat within its session timeout",
	event.ReasonRebalanceTimeout: "MEMBER did not rejoin or revoke its assignment within its " +
		"rebalance timeout (max.poll.interval.ms)",
	event.ReasonSyncTimeout:    "MEMBER sent no SyncGroup request within the rebalance timeout",
	event.ReasonRejoined:       "the leader, MEMBER, rejoined",
	event.ReasonSubscription:   "MEMBER changed its subscription or metadata",
	event.ReasonTopics:         "the subscribed topics or their partitions changed",
	event.ReasonSettings:       "a setting that affects the assignment changed",
	event.ReasonLostAssignment: "records of the assignment were lost from __consumer_offsets",
	event.ReasonReplaced:       "a static member restarted with the same group.instance.id",
	event.ReasonAway:           "static MEMBER keeps its assignment until its session times out",
	event.ReasonGroupFull:      "the group has more members than group.max.size",
	event.ReasonWriteFailed:    "the assignment could not be written to __consumer_offsets",
	event.ReasonMigration:      "the last member of the consumer protocol left the group",

	event.ReasonRequested:          "a client requested it",
	event.ReasonRetention:          "it is empty and has no offsets left",
	event.ReasonTransactionTimeout: "it timed out (transaction.timeout.ms); the producer is fenced",
	event.ReasonFenced:             "InitProducerId for the same transactional id fenced the producer",
}

func reasonOf(e *event.Event) any {
	return strings.Replace(reasonTexts[e.Reason], "MEMBER", "member "+quotedName(e.Member), 1)
}

// memberLeft omits the reason where it only repeats that the member left.
func memberLeft(_ *node, e *event.Event) string {
	text := fmt.Sprintf("member %s left %s", memberOf(e), groupOf(e))
	if e.Reason != event.ReasonLeft {
		text += fmt.Sprintf(": %s", reasonOf(e))
	}
	return text
}

// transactionAborted is logged at INFO unless the producer itself aborted, which is routine.
func transactionAborted() eventLine {
	line := says(loggerCoordinator, levelInfo, "aborted the transaction of %s: %s",
		transactionOf, reasonOf)
	line.levelOf = func(_ *node, e *event.Event) level {
		return levelIf(e.Reason == event.ReasonRequested, levelDebug, levelInfo)
	}
	return line
}
