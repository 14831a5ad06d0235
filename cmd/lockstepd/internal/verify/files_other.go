//go:build !unix

package verify

import "io/fs"

// These systems have no numeric owners.

func chownLike(string, fs.FileInfo) error { return nil }
