// Package release has the version number of this source tree.
package release

import "runtime/debug"

// Number is the source of the version number. The packages' own files repeat it, and
// TestEveryPlaceHasTheSameVersion names each file that differs.
const Number = "1.6.0"

// Version returns Number with the build's commit, as in "1.6.0+a8cb356ab993".
func Version() string { return Number + CommitSuffix() }

// CommitSuffix returns "+" and the commit that the program was built from, with "-modified" if
// files differed from it. It is empty if the build does not know its commit.
func CommitSuffix() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	var commit, modified string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = "+" + s.Value[:min(len(s.Value), 12)]
		case s.Key == "vcs.modified" && s.Value == "true":
			modified = "-modified"
		}
	}
	if commit == "" {
		return ""
	}
	return commit + modified
}
