//go:build !unix

package verify

import "io/fs"

// These systems have no numeric owners, and no fsync of a directory.

func chownLike(string, fs.FileInfo) error { return nil }

func syncDir(string) error { return nil }
