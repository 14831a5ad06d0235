package class

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/lesson"
	"github.com/lockstep/lockstep/sim/schedule"
)

// limit ends what asks for too much soon.
var limit = lesson.Limit{Time: 10 * time.Second, Memory: 256 << 20}

// classOf makes a class in a new folder.
func classOf(t *testing.T, id string, names ...string) (c *Class, folder string) {
	t.Helper()
	c, folder = &Class{Lesson: lesson.Find(id)}, t.TempDir()
	if err := c.Add(names, 500, "https://school.example/", limit); err != nil {
		t.Fatal(err)
	}
	if err := c.Save(folder); err != nil {
		t.Fatal(err)
	}
	return c, folder
}

// solved is the text of a schedule that solves a student's task.
func solved(t *testing.T, c *Class, student int) *schedule.Schedule {
	t.Helper()
	s, err := c.Lesson.Solve(c.Students[student].Seed)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func write(t *testing.T, folder, name, text string) {
	t.Helper()
	file := filepath.Join(folder, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

// grades are the rows of a class, by student or file.
func grades(t *testing.T, folder string) map[string]Mark {
	t.Helper()
	c, err := Open(folder)
	if err != nil {
		t.Fatal(err)
	}
	marks, err := c.Grade(folder, limit)
	if err != nil {
		t.Fatal(err)
	}
	by := map[string]Mark{}
	for _, m := range marks {
		by[m.whose()] = m
	}
	return by
}

func TestEachStudentIsGradedAlone(t *testing.T) {
	c, folder := classOf(t, "01-replicas", "Müller, Anna", "Ben", "Cem Öz", "Dana", "Eve", "Fay", "Gil", "Hal", "=Ida", "Jo", "Kim")
	end := func(i int, lines string) string { return c.Lesson.Begin(c.Students[i].Seed).String() + lines }
	write(t, folder, "Anna Mueller 7/answer.html", "<a href='https://x.example/"+solved(t, c, 0).Link()+"'>mine</a>")
	write(t, folder, "Ben.txt", "\ufeff"+strings.ReplaceAll(solved(t, c, 1).String(), "\n", "\r\n"))
	write(t, folder, "ozcem_1234_answer.txt", solved(t, c, 0).Link())
	write(t, folder, "Dana.txt", end(3, "fault label=a kind=kill at=3s for=8s target=n1\n"))
	write(t, folder, "Eve.txt", end(4, "fault label=a kind=clock-freeze at=19s for=1ms target=n3\n"))
	greedy := ""
	for i := range 200 {
		greedy += fmt.Sprintf("fault label=%d kind=kill at=1s for=8s target=n3\n", i)
	}
	write(t, folder, "Fay.txt", end(5, greedy))
	write(t, folder, "Gil.docx", "PK\x03\x04\x00\x00")
	write(t, folder, "Hal.txt", strings.Replace(end(7, "fault label=a kind=kill at=5s for=8s target=n2\n"), "min.isr=2", "min.isr=1", 1))
	write(t, folder, "answer.txt", solved(t, c, 8).Link())
	write(t, folder, "jo.txt", end(9, ""))
	write(t, folder, "who knows.txt", "seed 3\nfor 5s\n")
	write(t, folder, ".DS_Store", "\x00")
	got := grades(t, folder)
	for name, want := range map[string]struct {
		outcome   Outcome
		why, note string
	}{
		"Müller, Anna":  {Passed, "", "same answer as Ben"},
		"Ben":           {Passed, "", "same answer as Müller, Anna"},
		"Cem Öz":        {Invalid, "it is the task of Müller, Anna", "has the seed of Müller, Anna"},
		"Dana":          {NotYet, "the goal is leaders of orders-0 = 1, and it is 2", ""},
		"Eve":           {NotYet, "the run proves nothing", ""},
		"Fay":           {Invalid, "it is too expensive", ""},
		"Gil":           {Invalid, "it is no text", ""},
		"Hal":           {Invalid, `topic min.isr is "1", not "2", and the task does not let you change it`, ""},
		"=Ida":          {Passed, "", "same answer as"},
		"Jo":            {NotYet, "nothing was changed; the goal is", ""},
		"Kim":           {Missing, "", ""},
		"who knows.txt": {Invalid, "its seed 3 belongs to no student", ""},
	} {
		if m := got[name]; m.Outcome != want.outcome || !strings.HasPrefix(m.Why, want.why) || !strings.Contains(m.Note, want.note) {
			t.Errorf("%s: %+v", name, m)
		}
	}
	if len(got) != 12 {
		t.Errorf("%d rows: %v", len(got), got)
	}
}

func TestAnswersComeInMails(t *testing.T) {
	c, folder := classOf(t, "01-replicas", "Ann", "Ben", "Cem", "Dana")
	link := func(student int) string { return "https://x.example/" + solved(t, c, student).Link() }
	a, b := link(0), link(1)
	write(t, folder, "ann.txt", "Hello,\r\n\r\nmine is <"+a[:70]+"\r\n"+a[70:]+">.\r\nAnn\r\n")
	write(t, folder, "ben.eml", b+"\n\nOn Monday the teacher wrote:\n> your task: "+c.Students[1].Link+"\n")
	write(t, folder, "cem.txt", a+"\n"+b)
	write(t, folder, "dana.txt", link(3)[:100])
	got := grades(t, folder)
	if got["Ann"].Outcome != Passed || got["Ben"].Outcome != Passed {
		t.Errorf("%+v", got)
	}
	if why := got["Cem"].Why; !strings.HasPrefix(why, "it has 2 different links") {
		t.Error(why)
	}
	if why := got["Dana"].Why; !strings.HasPrefix(why, "the link is corrupt or truncated") {
		t.Error(why)
	}
}

// There is one right answer to a task about a setting: having the same is no copy.
func TestSameSettingsAreNoCopy(t *testing.T) {
	c, folder := classOf(t, "03-acks", "Ann", "Ben")
	write(t, folder, "a.txt", solved(t, c, 0).Link())
	write(t, folder, "b.txt", "not a schedule")
	write(t, folder, "c.txt", solved(t, c, 1).Link())
	write(t, folder, "Ben/old.txt", c.Lesson.Begin(c.Students[1].Seed).Link())
	got := grades(t, folder)
	if got["Ann"].Outcome != Passed || got["Ben"].Outcome != Passed || got["Ann"].Note != "" || got["b.txt"].Why != `schedule, line 1: unknown line "not"` && got["b.txt"].Why != `schedule, line 1: "not" takes one value` {
		t.Errorf("%+v", got)
	}
}

func TestWhoeverComesLaterGetsALinkAndTheOthersKeepTheirs(t *testing.T) {
	c, folder := classOf(t, "05-min-insync", "'=Ann", "Ben", "Ben")
	again, err := Open(folder)
	if err != nil {
		t.Fatal(err)
	}
	if err := again.Add([]string{"Ben", "Cem", "Ben", "'=Ann"}, 1, "", limit); err != nil {
		t.Fatal(err)
	}
	for i, s := range c.Students {
		if again.Students[i] != s {
			t.Errorf("%+v became %+v", s, again.Students[i])
		}
	}
	if len(again.Students) != 4 || again.Students[3].Name != "Cem" || again.seeded(again.Students[3].Seed) != 3 {
		t.Errorf("%+v", again.Students)
	}
}

// The page has no file of a teacher's own lesson, so the link has it, but for the solution.
func TestALinkHasALessonOfOnesOwn(t *testing.T) {
	l, err := lesson.Parse("mine", strings.Replace(lesson.Find("3").Source, lesson.Find("3").Title, "Mine", 1))
	if err != nil {
		t.Fatal(err)
	}
	own, err := schedule.LinkedText(l.Link(7))
	if err != nil {
		t.Fatal(err)
	}
	known, err := schedule.LinkedText(lesson.Find("3").Link(7))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(own, "#| lesson: Mine\n") || strings.Contains(own, "solution") || strings.Contains(known, "#|") {
		t.Errorf("%s\n%s", own, known)
	}
	if s, err := schedule.ParseLink(l.Link(7)); err != nil || s.Seed != 7 || s.Scenario != "lesson/mine" {
		t.Errorf("%v, %v", s, err)
	}
}

func TestAClassSavedByASpreadsheetIsTheSame(t *testing.T) {
	c, folder := classOf(t, "03-acks", "Ann", "Ben")
	text, _ := os.ReadFile(filepath.Join(folder, listName))
	write(t, folder, listName, strings.NewReplacer(",", ";", "\n", "\r\n").Replace(string(text)))
	if again, err := Open(folder); err != nil || again.Students[1] != c.Students[1] {
		t.Errorf("%+v, %v", again, err)
	}
	if _, err := Open(t.TempDir()); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	write(t, folder, listName, "name,seed,lesson,link\nAnn,x,03-acks,y\n")
	if _, err := Open(folder); err == nil || !strings.Contains(err.Error(), `"x" is no seed of Ann`) {
		t.Error(err)
	}
}
