package appfuzz

import (
	_ "embed"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/lockstep/lockstep/internal/apptest/timeline"
)

// LibraryBug is a known bug of a client library.
type LibraryBug struct {
	Name       string `json:"name"` // with which a user accepts it
	Summary    string `json:"summary"`
	Link       string `json:"link"`
	Workaround string `json:"workaround"`
}

// listedBug says how to recognize a bug. It changes no fault, only the report.
type listedBug struct {
	LibraryBug
	// The rest are regular expressions. An empty one matches every run.
	Software string `json:"software"` // a client's name and version in ApiVersions, with a space
	Faults   string `json:"faults"`   // the labels of the faults that have hit, joined by ", then "
	Failure  string `json:"failure"`  // the failure's reason, or the output
	Timeline string `json:"timeline"` // a line of the timeline
}

// wrongOutputs are the symptoms that only a bug with a pattern for its failure can explain.
var wrongOutputs = []string{"lost", "duplicated", "reordered"}

//go:embed librarybugs.json
var libraryBugsFile []byte

var listedBugs = sync.OnceValue(func() (all []listedBug) {
	if err := json.Unmarshal(libraryBugsFile, &all); err != nil {
		panic("appfuzz: librarybugs.json: " + err.Error())
	}
	return all
})

// libraryBugOf returns the listed bug that explains a failed run, or nil.
func libraryBugOf(r *run) *LibraryBug {
	var faults []string
	for _, s := range r.injected {
		faults = append(faults, s.label())
	}
	matches := func(pattern string, texts ...string) bool {
		return pattern == "" || slices.ContainsFunc(texts, regexp.MustCompile(pattern).MatchString)
	}
	lines := sync.OnceValue(func() []string {
		if r.Recording == nil {
			return nil
		}
		t, _ := timeline.Of(r.Recording, nil) // KeepFiles reports the error
		return t.Strings()
	})
	for i := range listedBugs() {
		b := &listedBugs()[i]
		if b.Failure == "" && slices.Contains(wrongOutputs, r.Symptom) {
			continue
		}
		if matches(b.Software, r.activity.software...) && matches(b.Failure, r.Failure, r.Output) &&
			matches(b.Faults, strings.Join(faults, ", then ")) &&
			(b.Timeline == "" || matches(b.Timeline, lines()...)) {
			return &b.LibraryBug
		}
	}
	return nil
}
