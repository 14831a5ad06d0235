//go:build !linux

package daemon

// forgetPages is for systems that tell which pages are unchanged.
func forgetPages() {}
