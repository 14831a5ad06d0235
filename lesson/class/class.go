// Package class gives each student of a class a task with a seed of their own, and grades what
// they hand in.
//
// A class is a folder. It has the list class.csv, the lesson, and what students hand in.
package class

import (
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/lockstep/lockstep/internal/lab"
	"github.com/lockstep/lockstep/lesson"
)

// listName is the file of a class with its students.
const listName = "class.csv"

// Student is a student with a task.
type Student struct {
	Name string `json:"name"`
	Seed uint64 `json:"seed"`
	Link string `json:"link"`
}

// Class is a lesson or a lab, and the students that have its task.
type Class struct {
	Lesson   *lesson.Lesson // nil if the task is a lab
	Students []Student
	// Progress gets the number of files that Grade has graded, and of all. It may be nil.
	Progress func(graded, files int)
	// Child returns the command of a process that calls GradeAsChild for a file. If it is nil,
	// Grade works in this process, and a hostile answer can exceed the limit.
	Child func(file string) *exec.Cmd

	lab *lab.Lab
}

// seedStep is from one student's seed to where the next one's is looked for.
const seedStep = 100

// Add gives students a seed each, from one on, and a link behind the page's address. Students that
// the class has already keep theirs.
func (c *Class) Add(names []string, from uint64, page string, limit lesson.Limit) error {
	has := map[string]int{}
	for _, s := range c.Students {
		has[s.Name]++
		from = max(from, s.Seed+seedStep)
	}
	for _, name := range names {
		if has[name]--; has[name] >= 0 {
			continue
		}
		seed, link, err := c.nextTask(from, limit)
		if err != nil {
			return err
		}
		c.Students = append(c.Students, Student{name, seed, page + link})
		from = seed + seedStep
	}
	return nil
}

// nextTask returns the first fit seed from one on, and the fragment of its link. In a lab, the seed
// only identifies the student.
func (c *Class) nextTask(from uint64, limit lesson.Limit) (seed uint64, link string, err error) {
	if c.lab != nil {
		return from, c.lab.Begin(from, c.lab.Starter).Link(), nil
	}
	seed, err = c.Lesson.NextSeed(from, limit)
	return seed, c.Lesson.Link(seed), err
}

// Open reads the class in a folder. One that is not there is an error that errors.Is
// fs.ErrNotExist.
func Open(folder string) (*Class, error) {
	name := filepath.Join(folder, listName)
	text, err := textfile.Read(name)
	if err != nil {
		return nil, err
	}
	r := csv.NewReader(strings.NewReader(text))
	if strings.Contains(strings.SplitN(text, "\n", 2)[0], ";") {
		r.Comma = ';' // a spreadsheet has saved it again
	}
	rows, err := r.ReadAll()
	if err == nil && (len(rows) < 2 || len(rows[0]) < 4) {
		err = errors.New("it has no students")
	}
	c := &Class{}
	for _, row := range rows[min(1, len(rows)):] {
		if err == nil {
			err = c.addRow(row)
		}
	}
	if err == nil {
		err = c.openSubject(folder, rows[1][2])
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return c, nil
}

func (c *Class) addRow(row []string) error {
	seed, err := strconv.ParseUint(row[1], 10, 64)
	if err != nil {
		return fmt.Errorf("%q is no seed of %s", row[1], row[0])
	}
	c.Students = append(c.Students, Student{plainCell(row[0]), seed, row[3]})
	return nil
}

// openSubject finds the lab, or reads the lesson as it was when the class was made.
func (c *Class) openSubject(folder, id string) error {
	if name, isLab := strings.CutPrefix(id, labPrefix); isLab && lab.Find(name) != nil {
		c.lab = lab.Find(name)
		return nil
	}
	text, err := textfile.Read(filepath.Join(folder, filepath.Base(id)+".txt"))
	if err == nil {
		c.Lesson, err = lesson.Parse(id, text)
	}
	return err
}

// Save writes the class to a folder.
func (c *Class) Save(folder string) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	if c.Lesson != nil {
		lessonFile := filepath.Join(folder, c.Lesson.ID+".txt")
		if err := os.WriteFile(lessonFile, []byte(c.Lesson.Source), 0o644); err != nil {
			return err
		}
	}
	var b strings.Builder
	b.WriteString(bom)
	w := csv.NewWriter(&b)
	rows := [][]string{{"name", "seed", "lesson", "link"}}
	for _, s := range c.Students {
		seed := strconv.FormatUint(s.Seed, 10)
		rows = append(rows, []string{TextCell(s.Name), seed, c.Subject(), s.Link})
	}
	if err := w.WriteAll(rows); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, listName), []byte(b.String()), 0o644)
}

// bom has spreadsheets read a file as UTF-8.
const bom = "\ufeff"

// formula matches the start of a cell that a spreadsheet takes for a formula, and what TextCell
// makes of it. Where the list separator is ";" or a tab, a spreadsheet also begins a cell there.
var formula = regexp.MustCompile(`(^|[;\t])('*[ "\t\r]*[=+\-@]|^'*[\t\r])`)

// TextCell writes a cell so that no spreadsheet takes it, or a part of it, for a formula.
func TextCell(cell string) string { return formula.ReplaceAllString(cell, "$1'$2") }

// plainCell reads what TextCell wrote.
func plainCell(cell string) string {
	return formula.ReplaceAllStringFunc(cell, func(start string) string {
		return strings.Replace(start, "'", "", 1)
	})
}
