// Package jaas parses JAAS login configurations: files with named sections, and the value of
// sasl.jaas.config, which is the body of one section.
//
// A text that both Java and this package accept has the same meaning in both. This package also
// accepts unquoted values that Java rejects, such as numbers. It rejects three forms in which Java
// silently drops text: an unclosed quote, an unclosed comment, and a single slash outside quotes.
//
// Errors give a position and never quote the text, which holds passwords.
package jaas

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The login modules of Apache Kafka.
const (
	Plain       = "org.apache.kafka.common.security.plain.PlainLoginModule"
	Scram       = "org.apache.kafka.common.security.scram.ScramLoginModule"
	OAuthBearer = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
)

// Section is a named list of login modules, such as KafkaServer.
type Section struct {
	Name    string
	Line    int
	Modules []Module
}

// Module is one entry of a section. Its control flag is checked and dropped: the flag governs
// Java's own login, and does not affect which clients a broker accepts.
type Module struct {
	Class   string
	Options map[string]string
}

// Is reports whether the module is the given class. Leading parts of the package may be omitted,
// but a class of the same name in another package is a different class.
func (m Module) Is(class string) bool {
	return m.Class == class || strings.HasSuffix(class, "."+m.Class)
}

// Options returns the options of all modules of a class, and whether there is such a module. As in
// Kafka, the first module that has an option supplies its value.
func Options(modules []Module, class string) (options map[string]string, found bool) {
	options = map[string]string{}
	for _, m := range slices.Backward(modules) {
		if m.Is(class) {
			maps.Copy(options, m.Options)
			found = true
		}
	}
	return options, found
}

// Format returns a value of sasl.jaas.config from which Parse reads the same modules.
func Format(modules ...Module) string {
	var words []string
	for _, m := range modules {
		words = append(words, quote(m.Class), "required")
		for _, name := range slices.Sorted(maps.Keys(m.Options)) {
			words = append(words, quote(name)+"="+quote(m.Options[name]))
		}
		words = append(words, ";")
	}
	return strings.Join(words, " ")
}

func quote(s string) string {
	escaper := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)
	return `"` + escaper.Replace(s) + `"`
}

// Error is a syntax error.
type Error struct {
	Line, Column int // from 1; the column counts characters
	Problem      string
}

func (e *Error) Error() string {
	return fmt.Sprintf("JAAS syntax error at line %d, column %d: %s", e.Line, e.Column, e.Problem)
}
