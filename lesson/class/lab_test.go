package class

import (
	"encoding/xml"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/lesson"
)

const (
	atOnce   = "def commit(leader, followers, min_isr):\n  return leader.end_offset\n"
	wholeISR = "def commit(l, fs, m):\n  return min([l.end_offset] + [f.end_offset for f in fs if f.in_isr])\n"
	inSync   = "def elect(rs):\n" +
		"  return ([r.id for r in rs if r.alive and (r.in_isr or r.in_elr)] + [None])[0]\n"
)

// labClass saves a class of the open lab, and opens it again.
func labClass(t *testing.T, names ...string) (c *Class, dir string, handIn func(file, text string)) {
	dir = t.TempDir()
	c, err := ForLab("cap")
	if err == nil {
		err = c.Add(names, 1000, "lockstep.html", lesson.Limit{})
	}
	if err == nil {
		err = c.Save(dir)
	}
	if err == nil {
		c, err = Open(dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	return c, dir, func(file, text string) {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestLabIsGradedFromLinksAndFromCode(t *testing.T) {
	const hostile = `<script>&"Eve"`
	c, dir, handIn := labClass(t, "Ada", "Bob", "Cy", "Di", "Ed", hostile, "Fay", "Gus")
	link := func(student int, code string) string {
		return c.lab.Begin(c.Students[student].Seed, code).Link()
	}
	handIn("mail.txt", "You sent "+c.Students[0].Link+"\nMine is "+link(0, wholeISR+inSync))
	handIn("bob.py", strings.ReplaceAll("# mine\n"+wholeISR+inSync, "\n", "\r\n"))
	handIn("cy.txt", c.Students[2].Link)
	handIn("di.txt", link(3, atOnce+"def elect(rs):\n  fail('=1+1')\n"))
	handIn("ed.txt", link(0, atOnce+inSync))
	handIn("other.txt", link(5, atOnce+inSync))
	handIn("gus.txt", c.Students[7].Link)
	handIn(PictureName, "<svg/>")
	marks, err := c.Grade(dir, lesson.Limit{})
	if err != nil || len(marks) != len(c.Students) {
		t.Fatalf("%v: %+v", err, marks)
	}
	for i, want := range []string{
		"passed//same answer as Bob", "passed//same answer as Ada", "not yet/nothing was changed/",
		"not yet/error: line 4: fail: =1+1/", "not valid/it is the task of Ada/has the seed of Ada",
		"passed//", "not handed in//", "not yet/nothing was changed/",
	} {
		if m := marks[i]; string(m.Outcome)+"/"+m.Why+"/"+m.Note != want {
			t.Errorf("%+v, want %s", m, want)
		}
	}
	if want := c.lab.NewAttack(wholeISR+inSync, 0).GoOn(nil); marks[1].Digest != want.Digest ||
		*marks[1].Service != want.Service || marks[5].Service.Lost == 0 {
		t.Errorf("%+v and %+v, want %+v", marks[1], marks[5], want)
	}
	texts := textsOf(t, c.Picture(marks))
	if !strings.Contains(texts, " s: Ada; Bob\n") || !strings.Contains(texts, " s: "+hostile+"\n") {
		t.Errorf("the picture has these texts:\n%s", texts)
	}
}

func textsOf(t *testing.T, svg string) (all string) {
	for d := xml.NewDecoder(strings.NewReader(svg)); ; {
		token, err := d.Token()
		if err == io.EOF {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		if text, ok := token.(xml.CharData); ok {
			all += string(text)
		}
	}
}

func TestRuleThatExceedsTheLimitIsStopped(t *testing.T) {
	c, dir, handIn := labClass(t, "Ada")
	handIn("ada.py", wholeISR+inSync)
	marks, err := c.Grade(dir, lesson.Limit{Time: time.Nanosecond})
	if err != nil || marks[0].Outcome != Invalid || !strings.Contains(marks[0].Why, "time limit") {
		t.Errorf("%v: %+v", err, marks)
	}
}

func TestChildThatFailsGetsARowWithTheReason(t *testing.T) {
	c, dir, handIn := labClass(t, "Ada", "Bob", "Cy")
	commands := map[string]*exec.Cmd{
		"ada.py": exec.Command(filepath.Join(dir, "missing")),
		"bob.py": exec.Command(os.Args[0], "-unknown"),
		"cy.py":  exec.Command(os.Args[0], "-test.list=none"),
	}
	for file := range commands { // order: each alone
		handIn(file, wholeISR+inSync)
	}
	c.Child = func(file string) *exec.Cmd { return commands[file] }
	marks, err := c.Grade(dir, lesson.Limit{})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{
		"did not start", "failed (exit status 2): flag provided but not", "returned no result",
	} {
		if m := marks[i]; m.Outcome != Invalid || !strings.Contains(m.Why, want) {
			t.Errorf("%+v, want %s", m, want)
		}
	}
}
