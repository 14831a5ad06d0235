//go:build !linux

package osdisk

import "github.com/lockstep/lockstep/internal/base/platform"

func (r *directory) space() (total, usable int64, err error) { return platform.Space(r.path) }
