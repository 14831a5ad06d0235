//go:build !linux

package main

import (
	"errors"
	"os/exec"
)

func endWithParent(*exec.Cmd) {}

func touchMemory(int64) error { return errors.New("the benchmarks need Linux") }
