package appfuzz

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// splitLine returns the words of a regression file's line. Text in double quotes has Go's escapes
// and may contain spaces. A word that starts with # begins a comment.
func splitLine(line string) (words []string, err error) {
	for {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			return words, nil
		}
		var word string
		if word, line, err = cutWord(line); err != nil {
			return nil, err
		}
		words = append(words, word)
	}
}

func cutWord(line string) (word, rest string, err error) {
	for {
		i := strings.IndexFunc(line, func(r rune) bool { return r == '"' || unicode.IsSpace(r) })
		if i < 0 {
			return word + line, "", nil
		}
		if word, line = word+line[:i], line[i:]; line[0] != '"' {
			return word, line, nil
		}
		quoted, err := strconv.QuotedPrefix(line)
		if err != nil {
			return "", "", fmt.Errorf(`%q has no closing quote, or a backslash that is not `+
				`written as \\`, line)
		}
		text, _ := strconv.Unquote(quoted) // QuotedPrefix has validated it
		word, line = word+text, line[len(quoted):]
	}
}

// quoteWord writes any text so that splitLine reads it as one word.
func quoteWord(text string) string {
	isSpecial := func(r rune) bool {
		return r == ' ' || r == '"' || r == '#' || r == utf8.RuneError || !strconv.IsPrint(r)
	}
	if text == "" || strings.ContainsFunc(text, isSpecial) {
		return strconv.Quote(text)
	}
	return text
}
