package journal

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
)

var secret = bytes.Repeat([]byte("secret"), 50)

// withSecret has the secret in both files of the journal, in a file that was released.
func withSecret(t *testing.T) *rig {
	r := newRig(t, 1, 8*wipeBytes).opened()
	f := r.files[0]
	for range 2 {
		r.append(r.files[2], 2*wipeBytes)
		r.Append(f.name, Owner{}, f.File, int64(len(f.content)), secret, func(error) {})
		f.content = append(f.content, secret...)
		r.settle()
		r.must(func(done func(error)) { r.Release(f.name, done) })
	}
	return r
}

func (r *rig) hasSecret() bool {
	return slices.ContainsFunc(r.journalFiles(), func(name string) bool {
		return bytes.Contains(r.disk.PeekDurable(name), secret)
	})
}

func TestForgottenBytesLeaveTheJournalAndOthersStayDurable(t *testing.T) {
	for _, name := range []string{"a-0/1.log", "a-0"} {
		for _, isBusy := range []bool{false, true} {
			r := withSecret(t)
			r.Forget(name)
			r.append(r.files[2], 10)
			r.world.RunUntil(r.world.Now().Add(wipeDelay - time.Millisecond))
			for i := 0; isBusy && i < 200; i++ {
				r.append(r.files[2], 10)
			}
			if r.settle(); r.hasSecret() {
				t.Errorf("the journal keeps the bytes of %s; busy: %t", name, isBusy)
			}
			r.losePower()
			r.recover()
		}
	}
}

func TestFileWithoutBytesInTheJournalCausesNoWipe(t *testing.T) {
	r := withSecret(t)
	if r.Forget("a-0/2.log"); r.wipeTimer != nil {
		t.Error("a file without entries causes a wipe")
	}
	r.Forget("a-0")
	r.world.RunUntil(r.world.Now().Add(2 * wipeDelay))
	if r.Forget("b-0"); r.wipeTimer != nil {
		t.Error("a file whose entries were wiped causes a wipe")
	}
}

func TestFileThatIsAppendedToDuringAWipeCausesAnother(t *testing.T) {
	r := withSecret(t)
	r.append(r.files[2], 10)
	r.Forget("a-0")
	r.world.RunUntil(r.world.Now().Add(2 * wipeDelay))
	if r.Forget("b-0"); r.wipeTimer == nil {
		t.Error("the journal has lost track of a member")
	}
}

func TestWipeWithoutSpaceRemovesTheJournal(t *testing.T) {
	r := withSecret(t)
	r.Forget("a-0")
	r.disk.FailNextOf(isOfJournal, simdisk.OpWrite, disk.ErrNoSpace)
	if r.world.RunUntil(r.world.Now().Add(2 * wipeDelay)); r.hasDir() || len(r.failures) > 0 {
		t.Errorf("failures %v, files %v", r.failures, r.disk.Names())
	}
}
