// Package flood tests that no client can take a node down. It has only tests, which
// make memory-test runs.
//
// A flood repeats a request with ever new names and ids, on a real node under a memory cap, next to
// a well-behaved client. The node must stay below the cap, that client must make progress, and both
// must hold again after kill -9. Every API of wire.APIs gets floods without any code here. An API
// that keeps state only after other requests also needs a row in scripts_test.go.
//
// The flag -lockstepd tests another binary, and -profiles keeps heap profiles.
package flood
