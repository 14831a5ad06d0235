package appfuzz

import (
	"fmt"
	"slices"
	"strings"
)

// Warning is something that breaks no guarantee, or that a correct application may do on purpose.
type Warning struct {
	Kind string `json:"kind"`
	Text string `json:"text"` // of its first occurrence
	// Where names the points, seeds and files in whose runs it has occurred.
	Where []string `json:"where"`

	// Symptom tells warnings of one kind apart. It may be empty.
	Symptom string `json:"-"`

	knownFrom string // the file that accepts it; may be empty
}

// placeWarnings names a run as the place of the warnings that have none. Those of a sweep's run are
// about its end, after all of its points.
func (r *run) placeWarnings(points []*point) {
	where := r.name()
	if n := len(points); n > 0 {
		if where = "point " + points[n-1].String(); n > 1 {
			where += fmt.Sprintf(" or one of the %d before it", n-1)
		}
	}
	for i := range r.Warnings {
		if w := &r.Warnings[i]; w.Where == nil {
			w.Where = []string{where}
		}
	}
}

// addWarnings merges a run's warnings with the earlier warnings that are alike.
func (r *Result) addWarnings(run *run) {
	run.placeWarnings(nil)
	for _, w := range run.Warnings {
		if w.knownFrom != "" {
			r.Known[w.knownFrom]++
			continue
		}
		w.Symptom = symptomOf(w.Symptom)
		i := slices.IndexFunc(r.Warnings, func(known Warning) bool {
			return known.Kind == w.Kind && known.Symptom == w.Symptom
		})
		if i < 0 {
			r.Warnings = append(r.Warnings, w)
		} else if known := &r.Warnings[i]; !slices.Contains(known.Where, w.Where[0]) {
			known.Where = append(known.Where, w.Where[0])
		}
	}
}

// markKnown precedes addWarnings, because warnings that are alike may differ in a known text.
func (s *search) markKnown(warnings []Warning) {
	for i := range warnings {
		if known := s.knownWith(warnings[i].Text); known != nil {
			warnings[i].knownFrom = known.file
		}
	}
}

// knownWith returns the known cause whose text a warning has, or nil.
func (s *search) knownWith(warning string) *knownCause {
	for i, k := range s.known {
		if k.text != "" && strings.Contains(warning, k.text) {
			return &s.known[i]
		}
	}
	return nil
}

// warn adds a warning about the search itself.
func (r *Result) warn(kind, format string, args ...any) {
	r.Warnings = append(r.Warnings, Warning{Kind: kind, Text: fmt.Sprintf(format, args...)})
}

func (w Warning) String() string {
	text := "warning: " + w.Text + "\n"
	if w.Where != nil {
		text += "    in " + some(w.Where, fewPlaces) + "\n"
	}
	return text
}

// fewPlaces is how many points or seeds a line names.
const fewPlaces = 3

// some joins the first names.
func some(names []string, most int) string {
	text := strings.Join(names[:min(len(names), most)], "; ")
	if len(names) > most {
		text += fmt.Sprintf("; and %d more", len(names)-most)
	}
	return text
}
