package apprun

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/internal/base/textfile"
)

// id numbers the input records of a run, from 1.
type id int

func (n id) String() string { return fmt.Sprintf("id-%06d", int(n)) }

// The placeholders of a sample. A number has a prefix that other numbers of an output hardly have.
const (
	idPlaceholder     = "{id}"
	numberPlaceholder = "{number}"
	numberBase        = 731_000_000
)

var (
	idText     = regexp.MustCompile(`id-(\d{6})`)
	numberText = regexp.MustCompile(`\d+`)
)

// Samples are the templates of the input records. The zero value makes {"id":"id-000001"} and so on.
type Samples struct {
	lines     []string // VALUE, or KEY, a tab and VALUE
	hasNumber bool
}

// maxSample keeps a record below the default of message.max.bytes.
const maxSample = 512 << 10

// ReadSamples reads a file with one record in each line.
func ReadSamples(name string) (s Samples, err error) {
	text, err := textfile.Read(name)
	if err != nil {
		return s, err
	}
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSuffix(line, "\r")
		hasNumber := strings.Contains(line, numberPlaceholder)
		switch {
		case strings.TrimSpace(line) == "":
			continue
		case !hasNumber && !strings.Contains(line, idPlaceholder):
			return s, fmt.Errorf("%s:%d: the line has neither %s nor %s; each line is one whole "+
				"record, and needs one of them", name, i+1, idPlaceholder, numberPlaceholder)
		case idText.MatchString(line):
			return s, fmt.Errorf("%s:%d: %s would be taken for the id of another record", name,
				i+1, idText.FindString(line))
		case len(line) > maxSample:
			return s, fmt.Errorf("%s:%d: the record is larger than %d KiB", name, i+1, maxSample>>10)
		}
		s.lines, s.hasNumber = append(s.lines, line), s.hasNumber || hasNumber
	}
	if s.lines == nil {
		return s, fmt.Errorf("%s has no record", name)
	}
	return s, nil
}

// line returns the sample of a record, with its id.
func (s *Samples) line(n id) string {
	template := `{"id":"` + idPlaceholder + `"}`
	if s.lines != nil {
		template = s.lines[(int(n)-1)%len(s.lines)]
	}
	return strings.NewReplacer(idPlaceholder, n.String(),
		numberPlaceholder, strconv.Itoa(numberBase+int(n))).Replace(template)
}

// isLine reports whether a text is the line of the one record whose id it has.
func (s *Samples) isLine(text string, ids []id) bool {
	return len(ids) == 1 && strings.TrimSpace(text) == strings.TrimSpace(s.line(ids[0]))
}

// record splits a record's line. Lines without a key share some keys, as an application's do.
func (s *Samples) record(n id) (key, value []byte) {
	const keys = 64
	line := []byte(s.line(n))
	if key, value, ok := bytes.Cut(line, []byte("\t")); ok {
		return key, value
	}
	return fmt.Appendf(nil, "key-%d", n%keys), line
}

// find appends the ids in a text that are not in the list yet.
func (s *Samples) find(ids []id, text []byte) []id {
	add := func(digits []byte, base int) {
		n, err := strconv.Atoi(string(digits))
		if n -= base; err == nil && n > 0 && n < 1_000_000 && !slices.Contains(ids, id(n)) {
			ids = append(ids, id(n))
		}
	}
	for _, match := range idText.FindAllSubmatch(text, -1) {
		add(match[1], 0)
	}
	if s.hasNumber {
		for _, digits := range numberText.FindAll(text, -1) {
			add(digits, numberBase)
		}
	}
	return ids
}
