package jaas

import (
	"fmt"
	"slices"
	"strings"
)

// Parse parses a value of sasl.jaas.config:
//
//	modules = { class flag { name "=" value } ";" }
func Parse(text string) ([]Module, error) {
	p := &parser{lexer: lexer{text: text, punctuation: ";="}}
	p.advance()
	modules := p.modules(endOfText)
	if p.err != nil {
		return nil, p.err
	}
	return modules, nil
}

// ParseFile parses a JAAS file:
//
//	file = { name "{" modules "}" ";" }
//
// It replaces ${name} in values with the system property that lookup returns. A nil lookup turns
// the replacement off.
func ParseFile(text string, lookup func(name string) (string, bool)) ([]Section, error) {
	p := &parser{lexer: lexer{text: text, punctuation: ";={}"}, lookup: lookup}
	var sections []Section
	lines := map[string]int{} // of sections, by name
	line, counted := 1, 0
	for p.advance(); p.token.kind != endOfText; {
		start := p.token.position
		line, counted = line+countLineEnds(text[counted:start]), start
		s := Section{Name: p.name("a section name, such as KafkaServer"), Line: line}
		p.expect('{', "{ after the section name")
		s.Modules = p.modules('}')
		p.expect('}', "} at the end of the section")
		p.expect(';', "; after }")
		if first, isDuplicate := lines[s.Name]; isDuplicate {
			p.fail(start, fmt.Sprintf("the section at line %d has the same name", first))
		}
		lines[s.Name] = line
		sections = append(sections, s)
	}
	if p.err != nil {
		return nil, p.err
	}
	return sections, nil
}

// parser keeps its first error. After an error the current token is always endOfText.
type parser struct {
	lexer
	lookup func(name string) (string, bool)
	token  token
	err    error
}

func (p *parser) advance() {
	if p.err == nil {
		p.token, p.err = p.next()
	}
}

func (p *parser) fail(position int, problem string) {
	if p.err == nil {
		p.token, p.err = token{}, p.errorAt(position, problem)
	}
}

func (p *parser) expect(kind byte, what string) {
	if p.token.kind != kind {
		p.fail(p.token.position, "expected "+what)
	}
	p.advance()
}

func (p *parser) value(what string) string {
	t := p.token
	if !t.isText() {
		p.fail(t.position, "expected "+what)
	}
	p.advance()
	return t.text
}

func (p *parser) name(what string) string {
	if t := p.token; t.kind == word && t.text[0] == '#' {
		p.fail(t.position, "# does not start a comment; use // or /* */")
	}
	return p.value(what)
}

func (p *parser) modules(end byte) (modules []Module) {
	for p.token.kind != end && p.token.kind != endOfText {
		modules = append(modules, p.module())
	}
	return modules
}

func (p *parser) module() Module {
	const flags = "required, requisite, sufficient or optional after the class name"
	m := Module{Class: p.name("the class name of a login module"), Options: map[string]string{}}
	position := p.token.position
	flag := strings.ToLower(p.value(flags))
	if !slices.Contains([]string{"required", "requisite", "sufficient", "optional"}, flag) {
		p.fail(position, "expected "+flags)
	}
	for p.token.isText() {
		name := p.name("an option name")
		p.expect('=', "= after the option name; is a quote or a ; missing before it?")
		position := p.token.position
		p.checkNotCut()
		m.Options[name] = p.expand(p.value("a value after ="), position) // the last one wins
	}
	p.expect(';', "; after the module's options")
	return m
}

// checkNotCut rejects an unquoted value with // inside, such as a password in base64. Java takes the
// rest of the line for a comment, and so accepts the first part alone as the password.
func (p *parser) checkNotCut() {
	rest, isCut := strings.CutPrefix(p.text[p.position:], "//")
	if p.token.kind == word && isCut && rest != "" && rest[0] > ' ' {
		p.fail(p.position, "// would cut the value off; quote the value, or put a blank before the comment")
	}
}

// expand replaces system properties as Java does: ${/} is the file separator, and both ${{name}}
// and an unclosed ${ are kept. An undefined property and an empty result are errors.
func (p *parser) expand(value string, position int) string {
	if p.lookup == nil || value == "" {
		return value
	}
	var b strings.Builder
	for rest := value; rest != ""; {
		before, reference, _ := strings.Cut(rest, "${")
		isLiteral, closing := strings.HasPrefix(reference, "{"), "}"
		if isLiteral {
			closing = "}}"
		}
		name, after, isClosed := strings.Cut(reference, closing)
		switch {
		case !isClosed || isLiteral:
			b.WriteString(rest[:len(rest)-len(after)])
		case name == "/":
			b.WriteString(before + "/")
		default:
			property, isDefined := p.lookup(name)
			if !isDefined {
				p.fail(position, "the value refers to a ${property} that no -D option defines")
			}
			b.WriteString(before + property)
		}
		rest = after
	}
	if b.Len() == 0 {
		p.fail(position, "the value is empty after its ${property} is replaced")
	}
	return b.String()
}
