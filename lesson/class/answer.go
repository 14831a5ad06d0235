package class

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/lockstep/lockstep/sim/schedule"
)

// mostBytes is how large a file with an answer may be.
const mostBytes = 1 << 20

// linkMark is how the fragment of a link with a schedule begins.
const linkMark = "#s="

// readAnswer reads a schedule from what a student hands in: a link in any text, or the schedule
// itself. A mail often repeats the link with which the student has begun, which begun knows: another
// one is the answer then.
func readAnswer(
	content []byte, begun func(*schedule.Schedule) bool,
) (*schedule.Schedule, error) {
	text := textfile.Decode(content)
	if strings.Contains(strings.ToLower(text), "%23s%3d") { // a link within another one
		if plain, err := url.QueryUnescape(text); err == nil {
			text = plain
		}
	}
	switch {
	case strings.Contains(text, linkMark):
		return linked(text, begun)
	case strings.TrimSpace(text) == "":
		return nil, errors.New("it is empty")
	case bytes.HasPrefix(content, []byte("PK")) || strings.Contains(text, "\x00"):
		return nil, errors.New("it is no text: paste the link into a plain text file")
	}
	return schedule.ParseSchedule(lineEnds.Replace(text))
}

// linked reads the only answer among a text's links. One that is damaged may stand there whole, too,
// as in a mail that is text and HTML.
func linked(text string, begun func(*schedule.Schedule) bool) (*schedule.Schedule, error) {
	var found []*schedule.Schedule
	var damaged error
	for _, rest := range strings.Split(text, linkMark)[1:] {
		s, err := schedule.ParseLink(linkMark + rest)
		isSame := func(other *schedule.Schedule) bool { return other.String() == s.String() }
		switch {
		case err != nil:
			damaged = cmp.Or(damaged, err)
		case !slices.ContainsFunc(found, isSame):
			found = append(found, s)
		}
	}
	if answers := slices.DeleteFunc(slices.Clone(found), begun); len(answers) > 0 {
		found = answers
	}
	switch len(found) {
	case 0:
		return nil, damaged
	case 1:
		return found[0], nil
	}
	return nil, fmt.Errorf("it has %d different links: which one is the answer?", len(found))
}

// readFile reads a file that may have an answer. A large one is not read to its end.
func readFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, mostBytes+1))
	if err == nil && len(content) > mostBytes {
		err = fmt.Errorf("it has more than %d bytes, which is no answer", mostBytes)
	}
	return content, err
}

// notAnswers are files that computers leave in folders.
var notAnswers = []string{"thumbs.db", "desktop.ini", "__macosx"}

// answers lists the files in a class's folder that students have handed in, by name.
func (c *Class) answers(folder string) (names []string, err error) {
	err = filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		name, _ := filepath.Rel(folder, path)
		switch {
		case err != nil:
			return err
		case path == folder || name == listName || name == PictureName ||
			name == c.Subject()+".txt":
			return nil
		case strings.HasPrefix(d.Name(), ".") || slices.Contains(notAnswers, strings.ToLower(d.Name())):
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		case d.Type().IsRegular():
			names = append(names, name)
		}
		return nil
	})
	return names, err
}
