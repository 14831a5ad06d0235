package osdisk

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/base/directio"
)

// notOfFiles are the errnos that no call on a regular file or a directory is known to return.
const notOfFiles = `ESRCH E2BIG ENOEXEC ECHILD ENOTBLK ENOTTY EDOM ERANGE EDEADLK ENOMSG EIDRM
	ECHRNG EL2NSYNC EL3HLT EL3RST ELNRNG EUNATCH ENOCSI EL2HLT EBADR EXFULL ENOANO EBADRQC EBADSLT
	EBFONT ENOSTR ENOSR ENONET ENOPKG EREMOTE EADV ESRMNT ECOMM EPROTO EMULTIHOP EDOTDOT ENOTUNIQ
	EBADFD ELIBACC ELIBBAD ELIBSCN ELIBMAX ELIBEXEC ERESTART ESTRPIPE EUSERS ENOTSOCK EMSGSIZE
	EPROTOTYPE ENOPROTOOPT EPROTONOSUPPORT ESOCKTNOSUPPORT EPFNOSUPPORT EAFNOSUPPORT EADDRINUSE
	EADDRNOTAVAIL ENETDOWN ENETUNREACH ENETRESET ECONNRESET ENOBUFS EISCONN ETOOMANYREFS
	ECONNREFUSED EHOSTDOWN EHOSTUNREACH EALREADY EINPROGRESS ENOTNAM ENAVAIL EISNAM EMEDIUMTYPE
	ECANCELED EKEYEXPIRED EKEYREVOKED EKEYREJECTED EOWNERDEAD ENOTRECOVERABLE ERFKILL EFTYPE`

// maxErrno is the largest that a system call can return.
const maxErrno = 4095

func TestEachErrnoIsDecidedOnce(t *testing.T) {
	for errno := unix.Errno(1); errno <= maxErrno; errno++ {
		name, rows := unix.ErrnoName(errno), 0
		for _, m := range meanings {
			if slices.Contains(m.errnos, errno) {
				rows++
			}
		}
		if slices.Contains(strings.Fields(notOfFiles), name) {
			rows++
		}
		if name != "" && rows != 1 {
			t.Errorf("%s is listed %d times", name, rows)
		}
	}
}

// A caller continues after these errors. Any other errno must stay a plain failure.
func TestOnlyKnownErrnosAreRecoverable(t *testing.T) {
	want := map[error][]unix.Errno{
		disk.ErrNotExist:      {unix.ENOENT},
		disk.ErrNoSpace:       {unix.ENOSPC, unix.EDQUOT},
		disk.ErrTooManyFiles:  {unix.EMFILE, unix.ENFILE},
		errors.ErrUnsupported: {unix.EINVAL, unix.ENOSYS, unix.EOPNOTSUPP},
		disk.ErrIO: {
			unix.EIO, unix.ENODATA, unix.EILSEQ, unix.EBADMSG, unix.EUCLEAN, unix.EHWPOISON,
			unix.ETIMEDOUT, unix.ETIME, unix.ENOLINK, unix.EREMOTEIO, unix.EBADE, unix.EREMCHG,
			unix.ENODEV, unix.ENXIO, unix.ENOMEDIUM,
		},
	}
	for errno := unix.Errno(1); errno <= maxErrno; errno++ {
		err := mapError(&os.PathError{Op: "read", Path: "a", Err: errno})
		if !errors.Is(err, errno) {
			t.Errorf("errno %d became %v", errno, err)
		}
		for kind, errnos := range want {
			is := errors.Is(err, kind)
			if kind == errors.ErrUnsupported {
				is = directio.IsUnsupported(err)
			}
			if is != slices.Contains(errnos, errno) {
				t.Errorf("errno %d (%v) means %q: %t", errno, errno, kind, is)
			}
		}
	}
}

func TestFileWithoutANameIsOpenedForDirectReads(t *testing.T) {
	for how, lose := range map[string]func(*Disk, turns){
		"removed by the broker": func(d *Disk, p turns) { d.Remove("a", func(error) {}); p.run(1) },
		"removed by others":     func(d *Disk, _ turns) { os.Remove(d.root.path + "/a") },
		"replaced by others": func(d *Disk, _ turns) {
			os.Remove(d.root.path + "/a")
			os.WriteFile(d.root.path+"/a", nil, 0o644)
		},
	} {
		d, p := newDisk(t)
		f := p.open(t, d, "a")
		if h, err := f.openDirect(); directio.IsUnsupported(err) {
			t.Skip("the temporary directory has no direct reads")
		} else if err == nil {
			h.Close()
		}
		lose(d, p)
		h, err := f.openDirect()
		if err != nil {
			t.Fatalf("%s: %v", how, err)
		}
		flags, _ := unix.FcntlInt(h.Fd(), unix.F_GETFL, 0)
		if !f.isSame(h) || flags&unix.O_DIRECT == 0 {
			t.Errorf("%s: same file %t, flags %o", how, f.isSame(h), flags)
		}
		h.Close()
		f.Close()
	}
}

func TestNoFsyncSucceedsAfterOneThatFailed(t *testing.T) {
	d, p := newDisk(t)
	f := p.open(t, d, "a")
	defer f.Close()
	broken, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	broken.Close()
	first := f.sync(broken) // its callback has not run yet
	if second := f.sync(f.Handle()); first == nil || second == nil {
		t.Errorf("the first fsync returned %v, and the second %v", first, second)
	}
}

func TestFailedCloseOfAnUnsyncedFilePoisonsIt(t *testing.T) {
	d, p := newDisk(t)
	f := p.open(t, d, "a")
	write(t, p, f, "a")
	f.handle.Close() // the next close fails
	f.close()
	if again := p.open(t, d, "a"); !again.poisoned {
		t.Error("the next owner may sync the file")
	}
}
