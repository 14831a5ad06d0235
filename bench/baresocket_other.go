//go:build !linux

package main

import "net"

func withRawCalls(c net.Conn) net.Conn { return c }
