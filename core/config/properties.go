package config

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Property is one key = value as somebody gave it.
type Property struct {
	Key, Value string
	Origin     string // where it comes from, for messages: "server.properties:12" or "--set"
}

const blanks = " \t\f"

// ParseProperties reads Java's properties format as java.util.Properties.load does: lines of the form key=value, key:value or
// "key value", # and ! comments, lines that end in LF, CR or both. A backslash at the end of a line continues it. A key alone has an
// empty value. A byte order mark before the first line does not count. name is for messages.
func ParseProperties(name, text string) ([]Property, error) {
	var props []Property
	lines := strings.Split(lineEnds.Replace(strings.TrimPrefix(text, "\ufeff")), "\n")
	for i := 0; i < len(lines); i++ {
		origin := fmt.Sprintf("%s:%d", name, i+1)
		line := strings.TrimLeft(lines[i], blanks)
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue // a comment does not go on, whatever it ends in
		}
		for goesOn(line) && i+1 < len(lines) {
			i++
			next := strings.TrimLeft(lines[i], blanks)
			if key, ok := secretKeyOf(next); ok { // it would become a part of a value that is shown
				return nil, fmt.Errorf("%s:%d: the line before %s ends in a backslash; remove it",
					name, i+1, key)
			}
			line = line[:len(line)-1] + next
		}
		key, value := cutKey(line)
		if key == "" {
			return nil, fmt.Errorf("%s: the line has no key before its value", origin)
		}
		props = append(props, Property{strings.TrimSpace(unescape(key)), strings.TrimSpace(unescape(value)), origin})
	}
	return props, nil
}

// lineEnds makes each end of a line an LF.
var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// goesOn reports whether a line ends in a backslash that is not itself escaped.
func goesOn(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

// cutKey splits a line behind its key: at the first =, : or blank that is not escaped. Blanks around one = or : belong to it.
func cutKey(line string) (key, value string) {
	end := 0
	for end < len(line) && !strings.ContainsRune("=:"+blanks, rune(line[end])) {
		if line[end] == '\\' {
			end++
		}
		end++
	}
	end = min(end, len(line))
	value = strings.TrimLeft(line[end:], blanks)
	if value != "" && (value[0] == '=' || value[0] == ':') {
		value = value[1:]
	}
	return line[:end], value
}

// unescape reads \t, \n, \r, \f and \uXXXX; any other character behind a backslash stands for itself. A backslash with nothing behind it,
// at the end of the file, is nothing.
func unescape(s string) string {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] != '\\' {
			b.WriteByte(s[i])
			continue
		}
		if i++; i == len(s) {
			break
		}
		if at := strings.IndexByte("tnrf", s[i]); at >= 0 {
			b.WriteByte("\t\n\r\f"[at])
		} else if r, ok := codeUnit(s[i:]); ok {
			i += len("uXXXX") - 1
			if pair, ok := surrogatePair(r, s[i+1:]); ok {
				r = pair
				i += len(`\uXXXX`)
			}
			b.WriteRune(r)
		} else {
			b.WriteByte(s[i])
		}
	}
	return b.String()
}

// surrogatePair combines a UTF-16 high surrogate with the \uXXXX that rest begins with. Java writes
// each character above U+FFFF as such a pair.
func surrogatePair(high rune, rest string) (r rune, ok bool) {
	rest, isEscape := strings.CutPrefix(rest, `\`)
	low, isUnit := codeUnit(rest)
	r = utf16.DecodeRune(high, low)
	return r, isEscape && isUnit && r != utf8.RuneError
}

// codeUnit reads the uXXXX that s begins with.
func codeUnit(s string) (r rune, ok bool) {
	if len(s) < len("uXXXX") || s[0] != 'u' {
		return 0, false
	}
	n, err := strconv.ParseUint(s[1:len("uXXXX")], 16, 16)
	return rune(n), err == nil
}
