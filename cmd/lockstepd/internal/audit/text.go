package audit

import (
	"fmt"
	"math"
	"regexp"
	"strings"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// phrase is a part of a line. It is the only way for text of a request to reach a line, and it
// quotes every argument that is not of a type known to be safe.
type phrase struct {
	format format
	args   []any
}

// format has a %s for each argument. It is a type of its own, so that the compiler accepts
// constants and rejects the strings of a request.
type format string

func words(f format, args ...any) phrase { return phrase{f, args} }

// word is a name, such as that of a config, that needs no quotes if it is a plainWord.
type word string

var plainWord = regexp.MustCompile(`^[\w.:%-]{0,248}\w$`)

// principal is quoted like a string, but may be longer.
type principal string

// storedValue is a config's value that may have taken effect. It is quoted whole, so that padding
// cannot hide it. A metadata record holds no longer one than longestValue.
type storedValue string

const longestValue = math.MaxInt16

func (p phrase) render() string {
	texts := make([]any, len(p.args))
	for i, arg := range p.args {
		texts[i] = render(arg)
	}
	return fmt.Sprintf(string(p.format), texts...)
}

func render(arg any) string {
	switch v := arg.(type) {
	case phrase:
		return v.render()
	case int, int16, int32, int64, kmsg.ACLPermissionType, kmsg.ACLOperation, kmsg.ACLResourceType,
		kmsg.ACLResourcePatternType:
		return fmt.Sprint(v)
	case kmsg.ConfigResourceType, kmsg.IncrementalAlterConfigOp:
		return strings.ToLower(fmt.Sprint(v))
	case float64:
		return fmt.Sprintf("%.15g", v)
	case []int32:
		if more := len(v) - mostListed; more > 0 {
			return fmt.Sprintf("%v and %d more", v[:mostListed], more)
		}
		return fmt.Sprint(v)
	case principal:
		return EscapeImitations(safetext.Quote(string(v), safetext.LongestPrincipal))
	case storedValue:
		return EscapeImitations(safetext.Quote(string(v), longestValue))
	case word:
		if plainWord.MatchString(string(v)) {
			return string(v)
		}
	}
	return EscapeImitations(safetext.Quote(fmt.Sprint(arg), safetext.LongestName))
}
