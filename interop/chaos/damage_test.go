package main

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"testing"
)

func TestEachFileGetsEachDamageThatChangesIt(t *testing.T) {
	files := map[string][]byte{
		"a-0/0.log": []byte("first"), "b-0/7.log": []byte("second"), "new-kind": []byte("x"),
		".lock": {},
	}
	older := maps.Clone(files)
	older["a-0/0.log"] = []byte("fir")
	drawn, random := map[[2]string]bool{}, rand.New(rand.NewPCG(1, 0))
	for range 1000 {
		d := drawDamage(random, files, older)
		if drawn[[2]string{d.path, d.kind}] = true; d.kind != "removed" &&
			bytes.Equal(d.after, files[d.path]) {
			t.Fatalf("%+v changes nothing", d)
		}
	}
	if want := 6 + 5 + 4 + 1; len(drawn) != want {
		t.Errorf("%d damages were drawn, want %d: %v", len(drawn), want, drawn)
	}
}
