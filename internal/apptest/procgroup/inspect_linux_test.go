package procgroup

import (
	"net"
	"os"
	"testing"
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
	if Owner(all, client.LocalAddr(), client.RemoteAddr()) != all[1] {
		t.Error("the second process is not the owner")
	}
	if Owner(all, client.RemoteAddr(), client.LocalAddr()) != nil {
		t.Error("a process owns the server's end")
	}
}
