package standby

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/osseam"
)

// A node that placed a partition elsewhere after an upgrade would delete its copy.
func TestPlacementNeverChanges(t *testing.T) {
	for _, c := range []struct {
		brokers placement
		index   int32
		want    []int32
	}{
		{placement{7}, 5, []int32{7}},
		{placement{1, 2}, 0, []int32{1, 2}},
		{placement{1, 2, 3, 4, 5}, 0, []int32{2, 3, 4}},
		{placement{1, 2, 3, 4, 5}, 3, []int32{5, 1, 2}},
	} {
		got := c.brokers.replicas(event.Partition{Topic: "t", Index: c.index}, [16]byte{1, 2, 3})
		if !slices.Equal(got, c.want) {
			t.Errorf("partition %d on brokers %v has replicas %v", c.index, c.brokers, got)
		}
	}
}

// A node takes up to longestOffer for a cut, and the lead finds one each second.
func TestASlowNodeFindsACutThatItCanFinish(t *testing.T) {
	for _, common := range []int64{0, 1000} {
		s := (&State{}).clone()
		for id := int64(1000); id <= 6_000_000; id += 1000 {
			s.thin()
			s.add(Kept{ID: id}, &backup.Cut{})
			s.Common = common
			if len(s.Cuts) > mostPending+1 || len(s.Content) != len(s.Cuts) {
				t.Fatalf("the lead keeps %d cuts", len(s.Cuts))
			}
			if age := id - s.Cuts[0].ID; common == 0 && age > mostPending*longestOffer {
				t.Fatalf("at %d a cut of %d ms ago holds back retention", id, age)
			}
		}
		isOld := func(k Kept) bool { return k.ID > common && k.ID < s.Newest()-longestOffer/2 }
		if !slices.ContainsFunc(s.Cuts, isOld) || common != 0 && s.Find(common) == nil {
			t.Errorf("with common cut %d the lead has %+v", common, s.Cuts)
		}
	}
}

func TestEveryChangedByteOfAFileIsNoticed(t *testing.T) {
	path := t.TempDir()
	dir, err := osseam.LogDir(path)
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	want := &Identity{Source: "abc", Node: 2, Layout: Layout{{ID: 2, IsBroker: true}}}
	if err := writeFile(dir, MarkerFile, want); err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(path, MarkerFile)
	whole, _ := os.ReadFile(name)
	read := func(content []byte) (*Identity, error) {
		got := &Identity{}
		return got, errors.Join(os.WriteFile(name, content, 0o600), readFile(dir, MarkerFile, got))
	}
	if got, err := read(whole); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v: %v", got, err)
	}
	for i := range len(whole) - 1 { // without the line break
		changed := bytes.Clone(whole)
		changed[i] ^= 1
		for _, content := range [][]byte{changed, whole[:i]} {
			if _, err := read(content); err == nil {
				t.Fatalf("%q was accepted", content)
			}
		}
	}
}

func TestAPlannedPromotionWaitsForAQuietSource(t *testing.T) {
	began := time.Unix(1000, 0)
	later := began.Add(time.Second)
	quiet := Kept{ID: 1, Taken: later, SettingsRead: later, QuietSince: later.Add(-quietFor)}
	for name, change := range map[string]func(*Kept){
		"nothing":         func(*Kept) {},
		"an old cut":      func(k *Kept) { k.Taken, k.QuietSince = began.Add(-1), time.Time{} },
		"old settings":    func(k *Kept) { k.SettingsRead = began.Add(-1) },
		"a growing topic": func(k *Kept) { k.Moving = []string{"t"} },
		"a recent write":  func(k *Kept) { k.QuietSince = began },
	} {
		other := quiet
		change(&other)
		why := notQuiet([]*Status{{Cuts: []Kept{quiet}}, {Cuts: []Kept{other}}}, 1, began)
		if (why == "") != (name == "nothing") {
			t.Errorf("with %s on the second node, the reason is %q", name, why)
		}
	}
}
