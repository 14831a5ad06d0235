package main

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

const (
	modulePrefix = "github.com/lockstep/lockstep/"
	totalName    = "total"
)

// coverage is the statement coverage of one package, or of all.
type coverage struct {
	name                string // the package's directory, or totalName
	statements, covered int
	uncovered           []block
}

// block is a sequence of statements that run together.
type block struct {
	file             string // relative to the module's root
	line, statements int
}

// percent is 0 without statements: the simulator does not even link such a package.
func (c *coverage) percent() float64 {
	return 100 * float64(c.covered) / float64(max(c.statements, 1))
}

// parseProfile sums up a Go coverage profile for each of the import paths.
func parseProfile(profile string, importPaths []string) ([]*coverage, error) {
	var packages []*coverage
	byName := map[string]*coverage{}
	for _, importPath := range importPaths {
		c := &coverage{name: strings.TrimPrefix(importPath, modulePrefix)}
		packages, byName[c.name] = append(packages, c), c
	}
	for line := range strings.Lines(profile) {
		if strings.HasPrefix(line, "mode:") {
			continue
		}
		file, numbers, _ := strings.Cut(strings.TrimPrefix(line, modulePrefix), ":")
		b := block{file: file}
		var count, skip int
		_, err := fmt.Sscanf(numbers, "%d.%d,%d.%d %d %d",
			&b.line, &skip, &skip, &skip, &b.statements, &count)
		if err != nil {
			return nil, fmt.Errorf("coverage profile, line %q: %w", line, err)
		}
		if c := byName[path.Dir(file)]; c != nil {
			c.add(b, count > 0)
		}
	}
	return packages, nil
}

func (c *coverage) add(b block, ran bool) {
	c.statements += b.statements
	if ran {
		c.covered += b.statements
	} else if b.statements > 0 {
		c.uncovered = append(c.uncovered, b)
	}
}

// withTotal returns the packages, followed by their sum.
func withTotal(packages []*coverage) []*coverage {
	total := &coverage{name: totalName}
	for _, c := range packages {
		total.statements += c.statements
		total.covered += c.covered
	}
	return append(slices.Clone(packages), total)
}
