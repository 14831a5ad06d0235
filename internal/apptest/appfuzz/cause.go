package appfuzz

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"
)

var (
	// directories are those of an absolute path, up to the file's name.
	directories = regexp.MustCompile(
		`(^|[\s='"(\[,:;])(?:(?:file://)?/|[A-Za-z]:\\)(?:[^\s/\\'":;,]+[/\\])+`)
	exitStatus = regexp.MustCompile(`^exit status \d+`)
	list       = regexp.MustCompile(`\[[^\]]*(\]|$)|\{[^}]*(\}|$)`)
	numbered   = regexp.MustCompile(`[\pL\d_.:@-]*\d[\pL\d_.@-]*`)
	numbers    = regexp.MustCompile(`#(?:['",; ]+#)+`)
)

// withoutLocalPaths makes the paths in a text relative to the working directory. Of any other
// absolute path it keeps the last name.
func withoutLocalPaths(text string) string {
	if dir, err := os.Getwd(); err == nil && len(dir) > len(`C:\`) {
		text = strings.ReplaceAll(text, dir+string(os.PathSeparator), "")
	}
	return directories.ReplaceAllString(text, "$1")
}

// symptomOf is what stays the same in a failure's reason from run to run. It omits lists, and words
// with digits, such as ids, offsets and ports. A lone 0 stays: "has 0 invoices" is another failure
// than "has 2 invoices".
func symptomOf(reason string) string {
	const most = 80 // a long reason is cut, at a place that depends on its numbers
	status := exitStatus.FindString(reason)
	text := list.ReplaceAllString(withoutLocalPaths(reason[len(status):]), "#")
	text = numbered.ReplaceAllStringFunc(text, func(word string) string {
		if word == "0" {
			return word
		}
		return "#"
	})
	runes := []rune(numbers.ReplaceAllString(text, "#"))
	return status + string(runes[:min(len(runes), most)])
}

// symptom is equal for runs that fail in the same way.
func (o *Outcome) symptom() string { return cmp.Or(o.Symptom, symptomOf(o.Failure)) }

// cause is a way to fail, with the faults that it needs.
type cause struct {
	symptom string // empty: any
	text    string // in the failure's reason or output, or a library bug's name; outranks the rest
	steps   []Step
}

// explains reports whether a failed run has the symptom, and faults like all of the cause's.
func (c *cause) explains(r *run) bool {
	if c.text != "" {
		// A warning can quote the output. To accept it accepts no failure of the same run.
		isQuoted := func(w Warning) bool { return strings.Contains(w.Text, c.text) }
		return r.bug != nil && r.bug.Name == c.text || strings.Contains(r.Failure, c.text) ||
			strings.Contains(r.Output, c.text) && !slices.ContainsFunc(r.Warnings, isQuoted)
	}
	// Older files have the words of a failed check as their symptom.
	return slices.Contains([]string{"", r.symptom(), symptomOf(r.Failure)}, c.symptom) &&
		!slices.ContainsFunc(c.steps, func(needed Step) bool {
			return !slices.ContainsFunc(r.injected, needed.isLike)
		})
}

// isLike compares the kinds of two faults. A fault of requests also needs the same API and error.
func (s Step) isLike(t Step) bool {
	return s.kind() == t.kind() &&
		(!s.isOfRequests() || s.API == t.API && s.Aimed.Error == t.Aimed.Error)
}
