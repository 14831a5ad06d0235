//go:build !linux

package main

import (
	"errors"
	"time"
)

func mapMemory(int) ([]byte, func(), error) {
	return nil, nil, errors.New("the benchmarks need Linux")
}

func freePages([]byte) {}

func processCPU(int) (time.Duration, error) { return 0, errors.New("the benchmarks need Linux") }
