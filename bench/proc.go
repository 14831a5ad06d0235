package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const clockTick = 10 * time.Millisecond // USER_HZ is 100 on Linux

// cpuOf is the CPU time that the processes have used.
func cpuOf(pids ...int) (sum time.Duration, err error) {
	for _, pid := range pids {
		cpu, err := processCPU(pid)
		if err != nil {
			return 0, fmt.Errorf("the server has exited: %w", err)
		}
		sum += cpu
	}
	return sum, nil
}

// compilerCPU is the CPU time that the JIT compilers of the JVMs have used.
func compilerCPU(pids ...int) (sum time.Duration) {
	for _, pid := range pids {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
		for _, thread := range threads {
			if stat, _ := os.ReadFile(thread); bytes.Contains(stat, []byte(" CompilerThre")) {
				sum += cpuIn(stat)
			}
		}
	}
	return sum
}

// cpuIn adds user and system time of a stat file.
func cpuIn(stat []byte) time.Duration {
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	user, _ := strconv.ParseInt(fields[11], 10, 64)
	system, _ := strconv.ParseInt(fields[12], 10, 64)
	return time.Duration(user+system) * clockTick
}

// procField is the value of the first line "name: value" in a file of /proc, or empty.
func procField(file, name string) string {
	text, _ := os.ReadFile("/proc/" + file)
	for line := range strings.Lines(string(text)) {
		if key, value, _ := strings.Cut(line, ":"); strings.TrimSpace(key) == name {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// procBytes is a procField in kB.
func procBytes(file, name string) (int64, error) {
	kib, err := strconv.ParseInt(strings.TrimSuffix(procField(file, name), " kB"), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("/proc/%s has no %s", file, name)
	}
	return kib << 10, nil
}
