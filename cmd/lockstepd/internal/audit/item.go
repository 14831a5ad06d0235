package audit

import (
	"fmt"
	"strings"
)

// item is one resource of a request.
type item struct {
	outcome
	what    phrase
	details []phrase
	isFlat  bool // the details are the request's fields, and have no parentheses or commas
	isLocal bool // a broker changes it without the controller
}

// A line ends its details at either bound. Log collectors split long lines.
const (
	mostListed     = 50
	mostDetailSize = 4 << 10
)

// texts returns the text of each line of the item. Details that exceed a line continue in the next
// one, so that padding cannot hide a change. With isBrief they are only counted.
func (it item) texts(isBrief bool) (texts []string) {
	what, rest := it.what.render(), it.details
	if len(rest) == 0 {
		return []string{what}
	}
	for len(rest) > 0 {
		var parts []string
		if len(texts) > 0 {
			parts = append(parts, "continued")
		}
		for size := 0; len(rest) > 0 && len(parts) < mostListed && size < mostDetailSize; {
			part := rest[0].render()
			parts, rest, size = append(parts, part), rest[1:], size+len(part)
		}
		if isBrief && len(rest) > 0 {
			parts, rest = append(parts, fmt.Sprintf("and %d more", len(rest))), nil
		}
		if it.isFlat {
			texts = append(texts, what+strings.Join(parts, " "))
		} else {
			texts = append(texts, what+" ("+strings.Join(parts, ", ")+")")
		}
	}
	return texts
}
