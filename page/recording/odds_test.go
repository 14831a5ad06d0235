package recording

import (
	"strings"
	"testing"
	"time"
)

func TestTheHarmIsDoneWhereTheChancesRise(t *testing.T) {
	weak := strings.Replace(killed, "acks=-1 idempotent=true", "acks=1 idempotent=false", 1)
	weak = strings.Replace(weak, "kind=kill", "kind=isolate-from-nodes", 1)
	before, err := Chances(weak, time.Second, 10)
	if err != nil {
		t.Fatal(err)
	}
	after, err := Chances(weak, 12*time.Second, 10)
	if err != nil {
		t.Fatal(err)
	}
	// Another broker than the leader may be cut off.
	if before.Harmful == 0 || before.Harmful >= 10 || after.Harmful != 10 {
		t.Errorf("%d of 10 runs are harmful before, %d after", before.Harmful, after.Harmful)
	}
}

func TestTooMuchForAPageIsRefused(t *testing.T) {
	for want, change := range map[string][2]string{ // order: each alone
		"partitions":          {"partitions=1", "partitions=5000"},
		"MiB of records":      {"size=20 ", "size=900000000 "},
		"events and messages": {"for 20s", "for 8h"},
	} {
		text := strings.Replace(killed, change[0], change[1], 1)
		if _, err := Make(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}
