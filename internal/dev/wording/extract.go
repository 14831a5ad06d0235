package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strings"
)

// passage is text that users read, and the line of its file on which it begins.
type passage struct {
	line int
	text string
}

// extractor finds users' text in the content of a file.
type extractor func(source string) ([]passage, error)

// extractorFor returns nil for a file without users' text.
func extractorFor(path string) extractor {
	path = "/" + filepath.ToSlash(path)
	switch ext := filepath.Ext(path); {
	case ext == ".md":
		return fromMarkdown
	case ext == ".go" && !strings.HasSuffix(path, "_test.go"):
		return fromGo
	case strings.Contains(path, "/page/src/") && (ext == ".ts" || ext == ".tsx"):
		return fromTypeScript
	case strings.Contains(path, "/lesson/texts/"), strings.Contains(path, "/monitoring/"),
		strings.HasSuffix(path, "/openapi.json"), strings.HasSuffix(path, "/server.properties"):
		return fromText
	}
	return nil
}

var (
	codeSpan      = regexp.MustCompile("`[^`\n]*`")
	notProse      = regexp.MustCompile("(?ms)^```.*?^```|" + `\]\([^)\n]*\)`)
	scriptComment = regexp.MustCompile(`(?ms)(^|\s)//[^\n]*|/\*.*?\*/`)
	declaration   = regexp.MustCompile(`(?m)^import [^;]*;|` +
		`\b(const|let|function|type|typeof|class|interface) \w+`)
	// A string with a space, or three words in a row, as between JSX tags.
	scriptText = regexp.MustCompile(`"[\w']+( [^"\n]+)"|[\w']+([,.?]? [\w']+){2,}`)
	goEscape   = regexp.MustCompile(`\\[nt]|%[a-z]`)
)

// blankOut replaces the matches by "#", and keeps all positions and lines. Phrases do not
// form across a match.
func blankOut(pattern *regexp.Regexp, text string) string {
	return pattern.ReplaceAllStringFunc(text, func(match string) string {
		blanks := []byte(match)
		for i, c := range blanks {
			if c != '\n' {
				blanks[i] = '#'
			}
		}
		return string(blanks)
	})
}

func fromText(source string) ([]passage, error) { return []passage{{1, source}}, nil }

// fromMarkdown leaves out fenced code and the targets of links.
func fromMarkdown(source string) ([]passage, error) { return fromText(blankOut(notProse, source)) }

// fromTypeScript goes by the look of the code, because Go has no parser for it.
func fromTypeScript(source string) ([]passage, error) {
	var all []passage
	code := blankOut(declaration, blankOut(scriptComment, source))
	for i, line := range strings.Split(code, "\n") {
		for _, text := range scriptText.FindAllString(line, -1) {
			all = append(all, passage{i + 1, text})
		}
	}
	return all, nil
}

// fromGo returns the string literals of several words. It leaves out the notes of events: they
// are part of traces, so a change would alter the digests of stored runs.
func fromGo(source string) ([]passage, error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	var all []passage
	ast.Inspect(file, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.KeyValueExpr:
			return !isNote(n.Key)
		case *ast.AssignStmt:
			return !isNote(n.Lhs[0])
		case *ast.BasicLit:
			if n.Kind == token.STRING && strings.Contains(n.Value, " ") {
				text := blankOut(goEscape, n.Value[1:len(n.Value)-1])
				all = append(all, passage{files.Position(n.Pos()).Line, text})
			}
		}
		return true
	})
	return all, nil
}

func isNote(e ast.Expr) bool {
	if field, ok := e.(*ast.SelectorExpr); ok {
		e = field.Sel
	}
	name, ok := e.(*ast.Ident)
	return ok && name.Name == "Note"
}
