//go:build unix && !linux

package osdisk

import "os"

// lockRange has nothing to do: flock's locks and those of fcntl, which Apache Kafka takes, are of one kind here.
func lockRange(*os.File) error { return nil }

func lockHolder(*os.File) int { return 0 }

func unlockRange(*os.File) {}
