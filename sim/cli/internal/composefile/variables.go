package composefile

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/textfile"
)

func (f *file) lookup(name string) (string, bool) {
	if value, ok := f.Getenv(name); ok {
		return value, true
	}
	value, ok := f.dotenv[name]
	return value, ok
}

var (
	plainReference  = regexp.MustCompile(`^\$[A-Za-z_]\w*`)
	bracedReference = regexp.MustCompile(`(?s)^\$\{([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?\}$`)
)

// interpolate replaces $NAME, ${NAME} and the forms with -, + and ?, as compose does. A reference
// that has no value stays, so that the caller can report it as a placeholder.
func (f *file) interpolate(text string) string {
	var b strings.Builder
	for {
		at := strings.IndexByte(text, '$')
		if f.steps += len(text) / 100; at < 0 || f.steps > maxSteps {
			return b.String() + text
		}
		b.WriteString(text[:at])
		reference := cutReference(text[at:])
		b.WriteString(f.substitute(reference))
		text = text[at+len(reference):]
	}
}

// cutReference returns the reference that text begins with, or its dollar sign.
func cutReference(text string) string {
	if strings.HasPrefix(text, "$$") {
		return "$$"
	}
	if name := plainReference.FindString(text); name != "" {
		return name
	}
	if !strings.HasPrefix(text, "${") {
		return "$"
	}
	depth := 0
	for i, c := range text {
		if c == '{' {
			depth++
		} else if c == '}' {
			if depth--; depth == 0 {
				return text[:i+1]
			}
		}
	}
	return text
}

func (f *file) substitute(reference string) string {
	if reference == "$$" {
		return "$"
	}
	name, colon, operator, word := reference[1:], "", "", ""
	if match := bracedReference.FindStringSubmatch(reference); match != nil {
		name, colon, operator, word = match[1], match[2], match[3], match[4]
	}
	value, isSet := f.lookup(name)
	isSet = isSet && (colon == "" || value != "")
	switch {
	case operator == "+" && !isSet:
		return ""
	case operator == "+", operator == "-" && !isSet:
		return f.interpolate(word)
	case !isSet:
		return reference
	}
	return value
}

var envLine = regexp.MustCompile(
	`^\s*(?:export\s+)?([\w.-]+)\s*[=:]\s*(?:'([^']*)'|"([^"]*)"|(.*?))(?:\s+#.*)?\s*$`)

// readEnvFile reads NAME=VALUE lines. It skips the further lines of a value that has several.
func (f *file) readEnvFile(path string) (props []config.Property, err error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	scope := &file{Reader: f.Reader, dotenv: map[string]string{}}
	maps.Copy(scope.dotenv, f.dotenv)
	for i, line := range strings.Split(text, "\n") {
		if match := envLine.FindStringSubmatch(line); match != nil {
			value := match[2] + scope.interpolate(match[3]+match[4])
			f.steps += len(value) / 100 // each line may double the one before it
			scope.dotenv[match[1]] = value
			origin := fmt.Sprintf("%s:%d", filepath.Base(path), i+1)
			props = append(props, config.Property{Key: match[1], Value: value, Origin: origin})
		}
	}
	return props, nil
}
