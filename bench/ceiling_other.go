//go:build !linux

package main

import (
	"errors"
	"net"
	"os"
)

func writeVector(*os.File, [][]byte, int64) (int, error) { return 0, errors.ErrUnsupported }

func sendFile(*net.TCPConn, []byte, *os.File, int64, int) error { return errors.ErrUnsupported }

func startWriteBack(*os.File) {}
