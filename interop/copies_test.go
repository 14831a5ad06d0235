package main

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestCopiesReportLossesAndDuplicates(t *testing.T) {
	for _, c := range []struct {
		read                     string
		atLeastOnce, exactlyOnce bool // whether it passes
	}{
		{"2 0 1", true, true},
		{"0 1 1 2", true, false},
		{"0 2", false, false},
		{"0 1 2 3", false, false},
	} {
		output := &copies{times: map[int]int{}, next: map[int32]int64{}}
		for value := range strings.FieldsSeq(c.read) {
			if err := output.add(&kgo.Record{Value: []byte(value)}); err != nil {
				t.Fatal(err)
			}
		}
		atLeast, exactly := output.judge(3, false), output.judge(3, true)
		if (atLeast == nil) != c.atLeastOnce || (exactly == nil) != c.exactlyOnce {
			t.Errorf("%s: at least once: %v; exactly once: %v", c.read, atLeast, exactly)
		}
	}
}
