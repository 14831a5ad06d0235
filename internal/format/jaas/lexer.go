package jaas

import (
	"strings"
	"unicode/utf8"
)

// Kinds of tokens. The kind of a punctuation mark is its character.
const (
	endOfText = iota
	word
	quoted
)

type token struct {
	kind     byte
	text     string
	position int
}

func (t token) isText() bool { return t.kind == word || t.kind == quoted }

// lexer splits a text as the java.io.StreamTokenizer of Java's parsers does.
type lexer struct {
	text        string
	punctuation string
	position    int
}

func (l *lexer) next() (token, error) {
	if err := l.skipSpaceAndComments(); err != nil {
		return token{}, err
	}
	start := l.position
	if start == len(l.text) {
		return token{kind: endOfText, position: start}, nil
	}
	switch c := l.text[start]; {
	case strings.IndexByte(l.punctuation, c) >= 0:
		l.position++
		return token{kind: c, position: start}, nil
	case c == '"' || c == '\'':
		return l.readQuoted(c)
	}
	for l.position < len(l.text) && l.isWordByte(l.text[l.position]) {
		l.position++
	}
	return token{word, l.text[start:l.position], start}, nil
}

func (l *lexer) isWordByte(c byte) bool {
	return c > ' ' && c != '"' && c != '\'' && c != '/' && strings.IndexByte(l.punctuation, c) < 0
}

func (l *lexer) skipSpaceAndComments() error {
	for l.position < len(l.text) {
		switch rest := l.text[l.position:]; {
		case rest[0] <= ' ':
			l.position++
		case strings.HasPrefix(rest, "//"):
			size := strings.IndexAny(rest, "\r\n")
			if size < 0 {
				size = len(rest)
			}
			l.position += size
		case strings.HasPrefix(rest, "/*"):
			size := strings.Index(rest[len("/*"):], "*/")
			if size < 0 {
				return l.errorAt(l.position, "the comment has no closing */")
			}
			l.position += size + len("/**/")
		case rest[0] == '/':
			return l.errorAt(l.position, "a / must be inside quotes, or start a // or /* comment")
		default:
			return nil
		}
	}
	return nil
}

func (l *lexer) readQuoted(mark byte) (token, error) {
	start := l.position
	var b strings.Builder
	for l.position++; l.position < len(l.text); {
		c := l.text[l.position]
		l.position++
		switch {
		case c == mark:
			return token{quoted, b.String(), start}, nil
		case c == '\n' || c == '\r':
			l.position = len(l.text)
		case c == '\\' && l.position < len(l.text):
			l.readEscape(&b)
		default:
			b.WriteByte(c)
		}
	}
	return token{}, l.errorAt(start, "the quote is not closed on its line")
}

// readEscape reads what follows a backslash: a C escape, an octal number up to 377, or any other
// character, which stands for itself. There is no \u escape.
func (l *lexer) readEscape(b *strings.Builder) {
	c := l.text[l.position]
	l.position++
	if i := strings.IndexByte("abfnrtv", c); i >= 0 {
		b.WriteByte("\a\b\f\n\r\t\v"[i])
		return
	}
	if !isOctal(c) {
		b.WriteByte(c)
		return
	}
	code, more := rune(c-'0'), 1
	if c <= '3' {
		more = 2
	}
	for ; more > 0 && l.position < len(l.text) && isOctal(l.text[l.position]); more-- {
		code = code*8 + rune(l.text[l.position]-'0')
		l.position++
	}
	b.WriteRune(code)
}

func isOctal(c byte) bool { return '0' <= c && c <= '7' }

func (l *lexer) errorAt(position int, problem string) error {
	before := l.text[:position]
	column := utf8.RuneCountInString(before[strings.LastIndexAny(before, "\r\n")+1:]) + 1
	return &Error{Line: countLineEnds(before) + 1, Column: column, Problem: problem}
}

// countLineEnds counts LF, CR and CRLF.
func countLineEnds(s string) int {
	return strings.Count(s, "\n") + strings.Count(s, "\r") - strings.Count(s, "\r\n")
}
