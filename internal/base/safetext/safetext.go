// Package safetext prints text that users and clients chose, so that it stays text: it cannot
// steer a terminal, forge a line, become a spreadsheet formula or reveal the password in a URL.
package safetext

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Line returns s for use inside one line. It escapes control characters, line breaks, tabs,
// characters that reorder text, and bytes that are not UTF-8. Other text is unchanged.
func Line(s string) string {
	if utf8.ValidString(s) && !strings.ContainsFunc(s, isUnsafe) {
		return s
	}
	return string(appendEscaped(nil, []byte(s), false))
}

// isUnsafe reports whether a terminal or an editor would act on r instead of showing it.
func isUnsafe(r rune) bool {
	const lineSeparator, paragraphSeparator = '\u2028', '\u2029'
	isBidiOverride := '\u202a' <= r && r <= '\u202e' || '\u2066' <= r && r <= '\u2069'
	return unicode.IsControl(r) || isBidiOverride || r == lineSeparator || r == paragraphSeparator
}

// appendEscaped writes an unsafe character as \uXXXX, which means the same inside a JSON string,
// and an invalid byte as \xXX. With keepLayout it leaves line feeds and tabs as they are.
func appendEscaped(to, text []byte, keepLayout bool) []byte {
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		switch {
		case r == utf8.RuneError && size == 1:
			to = fmt.Appendf(to, `\x%02x`, text[0])
		case keepLayout && (r == '\n' || r == '\t'), !isUnsafe(r):
			to = append(to, text[:size]...)
		default:
			to = fmt.Appendf(to, `\u%04x`, r)
		}
		text = text[size:]
	}
	return to
}
