package buggify

import (
	"slices"
	"testing"
)

func TestARunOnlyLowersTheThresholdsThatItNames(t *testing.T) {
	p := NewPlan(nil)
	p.Lower([]Threshold{{"low", 2}, {"high", 99}, {"unread", 1}})
	var daemon *Sites
	x := p.Sites(nil)
	got := []int{
		daemon.Threshold("low", 8), x.Threshold("low", 8), x.Threshold("high", 8), x.Threshold("other", 8),
	}
	if want := []int{8, 2, 8, 8}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if read := p.ThresholdsRead(); !slices.Equal(read, []string{"low", "high"}) {
		t.Errorf("the core has read %v", read)
	}
}
