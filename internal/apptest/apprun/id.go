package apprun

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// id numbers the input records of a run, from 1.
type id int

func (n id) String() string { return fmt.Sprintf("id-%06d", int(n)) }

// The placeholders of a sample. A number has a prefix that other numbers of an output hardly have.
const (
	idPlaceholder     = "{id}"
	numberPlaceholder = "{number}"
	uuidPlaceholder   = "{uuid}"
	numberBase        = 731_000_000
	uuidPrefix        = "00000000-0000-4000-8000-000731"
)

var (
	idText     = regexp.MustCompile(`(?:id-|` + uuidPrefix + `)(\d{6})`)
	numberText = regexp.MustCompile(`\d+`)
)

// fill replaces the placeholders of a template.
func (n id) fill(template string) string {
	return strings.NewReplacer(idPlaceholder, n.String(),
		numberPlaceholder, strconv.Itoa(numberBase+int(n)),
		uuidPlaceholder, fmt.Sprintf("%s%06d", uuidPrefix, int(n))).Replace(template)
}

func hasPlaceholder(template string) bool { return id(1).fill(template) != template }

// find appends the ids in a text that are not in the list yet.
func (s *Samples) find(ids []id, text []byte) []id {
	add := func(digits []byte, base int) {
		n, err := strconv.Atoi(string(digits))
		if n -= base; err == nil && n > 0 && n < 1_000_000 && !slices.Contains(ids, id(n)) {
			ids = append(ids, id(n))
		}
	}
	for _, match := range idText.FindAllSubmatch(text, -1) {
		add(match[1], 0)
	}
	if s.hasNumber {
		for _, digits := range numberText.FindAll(text, -1) {
			add(digits, numberBase)
		}
	}
	return ids
}
