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
	file       string // relative to the module's root
	start, end position
	statements int
	ran        bool
}

type position struct{ line, column int }

func (p position) isBefore(q position) bool {
	return p.line < q.line || p.line == q.line && p.column < q.column
}

// percent is 0 for a package that has no statements, or that the simulator does not link.
func (c *coverage) percent() float64 {
	return 100 * float64(c.covered) / float64(max(c.statements, 1))
}

// parseProfile reads a Go coverage profile.
func parseProfile(profile string) (blocks []block, err error) {
	for line := range strings.Lines(profile) {
		if strings.HasPrefix(line, "mode:") {
			continue
		}
		file, numbers, _ := strings.Cut(strings.TrimPrefix(line, modulePrefix), ":")
		b := block{file: file}
		var count int
		_, err := fmt.Sscanf(numbers, "%d.%d,%d.%d %d %d",
			&b.start.line, &b.start.column, &b.end.line, &b.end.column, &b.statements, &count)
		if err != nil {
			return nil, fmt.Errorf("coverage profile, line %q: %w", line, err)
		}
		b.ran = count > 0
		blocks = append(blocks, b)
	}
	return blocks, nil
}

// byPackage sums up the blocks for each of the import paths.
func byPackage(blocks []block, importPaths []string) (packages []*coverage) {
	byName := map[string]*coverage{}
	for _, importPath := range importPaths {
		c := &coverage{name: strings.TrimPrefix(importPath, modulePrefix)}
		packages, byName[c.name] = append(packages, c), c
	}
	for _, b := range blocks {
		if c := byName[path.Dir(b.file)]; c != nil {
			c.add(b)
		}
	}
	return packages
}

func (c *coverage) add(b block) {
	c.statements += b.statements
	if b.ran {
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
