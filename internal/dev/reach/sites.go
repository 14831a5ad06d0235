package main

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// siteMarker is in each call that counts a comparison: s.compared or Clients.Compared.
const siteMarker = "ompared(judge."

// site is a place where a checker counts a comparison. A checker may have several, and its count
// in the summary does not show that one of them is never reached.
type site struct {
	file string // relative to the module's root
	at   position
}

// findSites returns the sites in the simulator's source, without its tests.
func findSites(root fs.FS) (sites []site, err error) {
	err = fs.WalkDir(root, "sim", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(root, name)
		for i, line := range bytes.Split(text, []byte("\n")) {
			code, _, _ := strings.Cut(string(line), "//")
			if column := strings.Index(code, siteMarker); column >= 0 {
				sites = append(sites, site{name, position{i + 1, column + 1}})
			}
		}
		return err
	})
	return sites, err
}

// packagesOf returns the packages of the sites, as patterns for the go command.
func packagesOf(sites []site) (patterns []string) {
	for _, s := range sites {
		patterns = append(patterns, "./"+path.Dir(s.file))
	}
	slices.Sort(patterns)
	return slices.Compact(patterns)
}

// checkSites returns an error for each site that is in no block that ran.
func checkSites(sites []site, blocks []block) (failures []error) {
	for _, s := range sites {
		if !slices.ContainsFunc(blocks, func(b block) bool {
			return b.ran && b.file == s.file && !s.at.isBefore(b.start) && s.at.isBefore(b.end)
		}) {
			failures = append(failures,
				fmt.Errorf("%s:%d: no seed reached this comparison", s.file, s.at.line))
		}
	}
	return failures
}
