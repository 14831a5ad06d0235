package procgroup

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

func TestOwnerIsTheGroupThatHasTheClientsSocket(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	socket, _ := client.(*net.TCPConn).File()
	defer socket.Close()
	var all []*Process
	for _, files := range [][]*os.File{nil, {socket}, nil} {
		cmd := Shell("sleep 120")
		cmd.ExtraFiles = files
		p, err := Start(cmd)
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		all = append(all, p)
	}
	if owner, _ := Owner(all, client.LocalAddr(), client.RemoteAddr()); owner != all[1] {
		t.Error("the second process is not the owner")
	}
	if owner, isForeign := Owner(all[:1], client.LocalAddr(), client.RemoteAddr()); owner != nil || !isForeign {
		t.Error("the socket of another process is not foreign")
	}
}

func TestSignalsReachDescendantsThatLeaveTheGroup(t *testing.T) {
	for _, wrapper := range []string{"", "timeout 600", "setsid", "setsid -f", "env -i setsid"} {
		cmd := Shell(wrapper + ` sh -c 'echo $$; exec sleep 600'; true`)
		output, input, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		cmd.Stdout = input
		p, err := Start(cmd)
		if err != nil {
			t.Fatal(err)
		}
		var pid string
		if _, err := fmt.Fscan(output, &pid); err != nil {
			t.Fatal(err)
		}
		await := func(what string, holds func(state []string) bool) {
			for limit := time.Now().Add(time.Minute); !holds(statFields(pid)); time.Sleep(time.Millisecond) {
				if time.Now().After(limit) {
					t.Fatalf("behind %q the process is not %s", wrapper, what)
				}
			}
		}
		p.Pause()
		await("paused", func(f []string) bool { return f[0] == "T" })
		p.Resume()
		p.Terminate()
		await("ended", func(f []string) bool { return (len(f) == 0 || f[0] == "Z") && !p.HasMembers() })
		_, _, _ = p.Close(), input.Close(), output.Close()
	}
}

func TestZombieIsNoMember(t *testing.T) {
	zombie := exec.Command("true")
	p, err := Start(Shell("sleep 600"))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	zombie.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: p.pid}
	if err := zombie.Start(); err != nil {
		t.Fatal(err)
	}
	defer zombie.Wait()
	p.Kill()
	for limit := time.Now().Add(time.Minute); p.HasMembers(); time.Sleep(time.Millisecond) {
		if time.Now().After(limit) {
			t.Fatal("the group keeps a member")
		}
	}
}
