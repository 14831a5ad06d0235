//go:build !linux

package main

import (
	"errors"
	"os/exec"
)

func endWithParent(*exec.Cmd) {}

func mapMemory(int) ([]byte, func(), error) {
	return nil, nil, errors.New("the benchmarks need Linux")
}

func freePages([]byte) {}
