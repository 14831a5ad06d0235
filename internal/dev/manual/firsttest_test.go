//go:build unix && python

package manual

import "testing"

// The page installs a package with pip, so make clients-test runs this test.
func TestFirstTestFindsTheBugAndConfirmsItsFix(t *testing.T) {
	u := newTutorial(t)
	for _, s := range parseTutorial(t, read(t, "docs/first-test.md")) {
		wantCode := 0
		if s.shows("is duplicated") {
			wantCode = 1
		}
		if wrong := u.run(s, wantCode); wrong != "" {
			t.Fatal(wrong)
		}
	}
}
