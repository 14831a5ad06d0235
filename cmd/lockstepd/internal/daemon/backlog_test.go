package daemon

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/base/safetext"
)

func TestAuditLinesHaveRoomOfTheirOwn(t *testing.T) {
	var b backlog
	for range 5 * logBacklog {
		b.add(&entry{Logger: loggerServer})
		b.add(&entry{Logger: loggerAudit})
	}
	b.add(&entry{Logger: loggerAudit, Message: strings.Repeat("x", auditBacklog)})
	b.add(&entry{Logger: loggerAudit, more: []string{"a", "b"}})
	kept := map[string]int{}
	for x := b.take(); x != nil; x = b.take() {
		kept[x.Logger]++
	}
	if kept[loggerServer] != logBacklog || kept[loggerAudit] != 5*logBacklog+1 || b.auditSize != 0 {
		t.Errorf("kept %v, and %d bytes remain", kept, b.auditSize)
	}
	const why = " lines: they were logged faster than they could be written"
	if got := b.takeLosses(); !slices.Equal(got, []string{"dropped 4096 log" + why, "dropped 3 audit" + why}) {
		t.Error(got)
	}
}

func TestCommitsDisplaceNoAdministratorsChange(t *testing.T) {
	var b backlog
	for range 64 {
		b.add(&entry{Logger: loggerAudit, Message: strings.Repeat("x", 1<<20), isOfApplications: true})
	}
	change := &entry{Logger: loggerAudit}
	if b.add(change); b.entries[len(b.entries)-1] != change {
		t.Error("the change is dropped")
	}
}

func TestPrincipalsKeepTheirURLsAndOtherLinesImitateNoAuditLine(t *testing.T) {
	const text = `audit: "User:https://alice@idp"`
	for logger, want := range map[string]string{
		loggerAudit:      text,
		loggerAuthorizer: `audit\x3a "User:https://alice@idp"`,
		loggerServer:     `audit\x3a "User:https://[hidden]@idp"`,
	} {
		var out strings.Builder
		l := newLogger(safetext.NewMessageWriter(&out), asText, nil)
		l.say(&entry{Logger: logger, Message: text})
		l.Flush()
		if !strings.HasSuffix(out.String(), want+"\n") {
			t.Errorf("%s: %s", logger, out.String())
		}
	}
}
