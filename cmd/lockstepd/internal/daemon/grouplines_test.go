package daemon

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

func TestNamesFromClientsStayTextInTheLog(t *testing.T) {
	name := "x\n2026-01-01 FATAL \x1b[2J%s MEMBER" + strings.Repeat("y", 30_000)
	for kind := event.MemberJoined; kind <= event.PartitionsAdded; kind++ {
		for why := event.ReasonJoined; why <= event.ReasonFenced; why++ {
			text := eventLines[kind].text(nil, &event.Event{
				Kind: kind, Group: name, GroupType: event.ShareGroup, Member: name,
				TransactionalID: name, Topic: name, Reason: why,
			})
			if strings.ContainsAny(text, "\n\x1b") || !strings.Contains(text, `"x\n2026`) ||
				len(text) > 1200 || strings.HasSuffix(text, ": ") {
				t.Fatalf("%s for reason %s: %.2000s", kind, why, text)
			}
		}
	}
}
