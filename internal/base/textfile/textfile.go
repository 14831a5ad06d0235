// Package textfile reads text files as operators' programs save them: Notepad with a byte order
// mark, PowerShell in UTF-16, old editors in Windows-1252.
package textfile

import (
	"os"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Read returns the text of a file, without its byte order mark.
func Read(name string) (string, error) {
	b, err := os.ReadFile(name)
	if err != nil {
		return "", err
	}
	return Decode(b), nil
}

// Decode returns the text that b holds. A byte order mark says which encoding it is in. Without a mark it is UTF-8, or
// Windows-1252 if it cannot be UTF-8.
func Decode(b []byte) string {
	encoding := unicode.UTF8.NewDecoder()
	if !utf8.Valid(b) {
		encoding = charmap.Windows1252.NewDecoder()
	}
	text, _, err := transform.Bytes(unicode.BOMOverride(encoding), b)
	if err != nil {
		return string(b) // no decoder fails: each replaces what it cannot read
	}
	return string(text)
}
