package cli

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/lockstep/lockstep/lesson"
	"github.com/lockstep/lockstep/lesson/class"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/table"
	"github.com/spf13/pflag"
)

// classFlags are the flags of lockstep class.
type classFlags struct {
	lesson, lab, students, out, page string
	seed                             uint64
	limit                            time.Duration
	json, csv                        bool
	child                            string
}

const classUsage = `class new --lesson L | --lab L --students FILE | class grade DIRECTORY

  new     give each student a link with a seed of their own, and save them in a directory
  grade   run the answers in that directory, and print which students have solved the task
`

func (p *program) class(args []string) int {
	var o classFlags
	f := p.classFlags(&o)
	if code, ended := parse(f, args); ended {
		return code
	}
	switch {
	case f.Arg(0) == "new" && f.NArg() == 1 && (o.lesson == "") != (o.lab == "") && o.students != "":
		return p.newClass(&o)
	case f.Arg(0) == "grade" && f.NArg() == 2:
		return p.gradeClass(f.Arg(1), &o)
	}
	fmt.Fprintln(p.err, "lockstep: class needs new with --lesson or --lab, and with --students; "+
		"or grade with a directory; see lockstep class --help")
	return exitUsage
}

func (p *program) classFlags(o *classFlags) *pflag.FlagSet {
	f := p.flags("class", classUsage)
	f.StringVar(&o.lesson, "lesson", "", "new: a lesson's number or name, or a file of your own")
	f.StringVar(&o.lab, "lab", "", "new: a lab's number or name, in place of a lesson")
	f.StringVar(&o.students, "students", "", "new: a list of names, one a line")
	f.StringVar(&o.out, "out", "class", "new: the directory of the class; its students keep "+
		"their links")
	f.StringVar(&o.page, "page", "", "new: the address of the web UI, which begins each link")
	f.Uint64Var(&o.seed, "seed", 0, "new: the first seed. Default: drawn")
	f.DurationVar(&o.limit, "limit", lesson.DefaultLimit.Time,
		"grade: how long the runs of one answer may take")
	f.StringVar(&o.child, "child", "", "grade: only this file, as a child process of class grade")
	f.Lookup("child").Hidden = true
	f.BoolVar(&o.csv, "csv", false, "print the table as CSV, for spreadsheets")
	f.BoolVar(&o.json, "json", false, "print the table as JSON")
	return f
}

func (p *program) newClass(o *classFlags) int {
	text, err := textfile.Read(o.students)
	if err != nil {
		return p.failed(err)
	}
	names, err := class.ReadNames(text)
	if err != nil {
		return p.failed(fmt.Errorf("%s: %w", o.students, err))
	}
	c, err := p.openClass(o)
	if err == nil {
		limit := lesson.DefaultLimit
		limit.Interrupted = p.interrupted
		err = c.Add(names, o.firstSeed(), o.page, limit)
	}
	if err == nil {
		err = c.Save(o.out)
	}
	if err != nil {
		return p.exitCode(p.failed(err))
	}
	fmt.Fprintf(p.err, "%s. Give each their link, and put their answers into the directory %s\n",
		sim.Count(len(c.Students), "student"), o.out)
	rows := [][]string{{"student", "link"}}
	for _, s := range c.Students {
		rows = append(rows, []string{s.Name, s.Link})
	}
	return p.printRows(rows, c.Students, o)
}

// openClass is the class in the folder, or a new one.
func (p *program) openClass(o *classFlags) (*class.Class, error) {
	fresh, err := o.emptyClass()
	if err != nil {
		return nil, err
	}
	c, err := class.Open(o.out)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fresh, nil
	case err == nil && c.Subject() != fresh.Subject():
		return nil, fmt.Errorf("%s is a class with lesson %s: choose another --out", o.out, c.Subject())
	}
	return c, err
}

func (o *classFlags) emptyClass() (*class.Class, error) {
	if o.lab != "" {
		return class.ForLab(o.lab)
	}
	l, err := findLesson(o.lesson)
	return &class.Class{Lesson: l}, err
}

// firstSeed is where the seeds of a class begin.
func (o *classFlags) firstSeed() uint64 {
	if o.seed != 0 {
		return o.seed
	}
	return 1000 + rand.Uint64N(1_000_000_000)
}

func (p *program) gradeClass(folder string, o *classFlags) int {
	c, err := class.Open(folder)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%s is not a directory created by lockstep class new: %w", folder, err)
	}
	if err != nil {
		return p.failed(err)
	}
	limit := lesson.DefaultLimit
	limit.Time, limit.Interrupted = o.limit, p.interrupted
	if o.child != "" {
		c.GradeAsChild(folder, o.child, limit.Memory)
		return exitOK
	}
	self, err := os.Executable()
	if err != nil {
		return p.failed(err)
	}
	c.Child = func(file string) *exec.Cmd {
		return exec.Command(self, "class", "grade", "--child="+file, "--", folder)
	}
	status := newStatus(p.err)
	c.Progress = func(graded, files int) {
		status.Progress(fmt.Sprintf("%d of %d files graded", graded, files))
	}
	marks, err := c.Grade(folder, limit)
	status.close()
	if err != nil {
		return p.failed(err)
	}
	code := p.printRows(markRows(marks, c.Lesson == nil), marks, o)
	if svg := c.Picture(marks); svg != "" && !p.interrupted() {
		name := filepath.Join(folder, class.PictureName)
		if err := os.WriteFile(name, []byte(svg), 0o644); err != nil {
			return p.failed(err)
		}
		fmt.Fprintf(p.err, "%s shows the whole class\n", name)
	}
	return p.exitCode(code)
}

// markRows is the table of a class. That of a lab also has what the producers got.
func markRows(marks []class.Mark, isLab bool) [][]string {
	rows := [][]string{{"student", "outcome", "why", "note", "file", "seed"}}
	if isLab {
		rows[0] = append(rows[0], "available %", "lost", "without service s")
	}
	for _, m := range marks {
		seed := ""
		if m.Seed != 0 {
			seed = strconv.FormatUint(m.Seed, 10)
		}
		row := []string{m.Student, string(m.Outcome), m.Why, m.Note, m.File, seed}
		if s := m.Service; s != nil {
			row = append(row, fmt.Sprintf("%.0f", 100*s.Availability), fmt.Sprint(s.Lost),
				fmt.Sprintf("%.1f", s.Downtime().Seconds()))
		}
		rows = append(rows, append(row, make([]string, len(rows[0])-len(row))...))
	}
	return rows
}

// printRows prints a table, whose first row is its header, or the same as JSON.
func (p *program) printRows(rows [][]string, asJSON any, o *classFlags) int {
	switch {
	case o.json:
		p.printJSON(asJSON)
	case o.csv:
		for _, row := range rows {
			for i := range row {
				row[i] = class.TextCell(safetext.Line(row[i]))
			}
		}
		_ = csv.NewWriter(p.out).WriteAll(rows) // p.out knows what could not be written
	default:
		t := table.NewText(p.out)
		t.Header(rows[0])
		_ = t.Bulk(rows[1:])
		_ = t.Render()
	}
	return exitOK
}
