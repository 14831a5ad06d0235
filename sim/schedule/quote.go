package schedule

import (
	"strconv"
	"strings"
	"unicode"

	"github.com/lockstep/lockstep/internal/base/safetext"
)

// quoteWord writes any text as one word of a schedule. Text with blanks or control characters is
// written as a Go string with escapes in place of them: "leader\x20dies".
func quoteWord(text string) string {
	isPlain := !strings.ContainsFunc(text, unicode.IsSpace) && safetext.Line(text) == text
	if isPlain && unquoteWord(text) == text {
		return text
	}
	return strings.ReplaceAll(strconv.Quote(text), " ", `\x20`)
}

// unquoteWord reads what quoteWord wrote. Quotes around text without an escape belong to the text.
func unquoteWord(word string) string {
	if strings.HasPrefix(word, `"`) && strings.Contains(word, `\`) {
		if text, err := strconv.Unquote(word); err == nil {
			return text
		}
	}
	return word
}

// quoteProperty writes "key=value" as the rest of a line. Single spaces need no quotes there.
func quoteProperty(property string) string {
	isPlain := strings.Join(strings.Fields(property), " ") == property
	if isPlain && safetext.Line(property) == property && unquoteWord(property) == property {
		return property
	}
	return quoteWord(property)
}
