package class

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// wordsOf are the words of a name without accents and capitals, as it may stand in a file's name.
func wordsOf(text string) []string {
	letters := strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Mn, r) || r == '\'' || r == '’':
			return -1
		case unicode.IsLetter(r) || unicode.IsDigit(r):
			return r
		}
		return ' '
	}, norm.NFKD.String(cases.Fold().String(text)))
	return strings.Fields(letters)
}

// named finds the student whose whole name is in a file's path; -1 if there is none, or more than
// one.
func (c *Class) named(path string) int {
	words, found, best := wordsOf(path), -1, 0
	for i, s := range c.Students {
		name := wordsOf(s.Name)
		rank := 2 * len(name)
		if hasWords(words, name) {
			rank++ // "Ann Leeson" also has the letters of Ann Lee
		}
		switch {
		case !hasName(words, name) || rank < best:
		case rank == best:
			found = -1
		default:
			found, best = i, rank
		}
	}
	return found
}

func hasWords(path, name []string) bool {
	return !slices.ContainsFunc(name, func(word string) bool { return !slices.Contains(path, word) })
}

// hasName reports whether the words of a path have a name: its words in any order, or in one
// piece.
func hasName(path, name []string) bool {
	if len(name) < 2 {
		return len(name) == 1 && hasWords(path, name)
	}
	joined := strings.Join(path, "")
	return hasWords(path, name) ||
		strings.Contains(joined, strings.Join(name, "")) || strings.Contains(joined, turned(name))
}

// turned is a name with its last word first, in one piece, as some servers write it.
func turned(words []string) string {
	last := len(words) - 1
	return words[last] + strings.Join(words[:last], "")
}

// seeded finds the student that has a seed; -1 if there is none.
func (c *Class) seeded(seed uint64) int {
	return slices.IndexFunc(c.Students, func(s Student) bool { return s.Seed == seed })
}
