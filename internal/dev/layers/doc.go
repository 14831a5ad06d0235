// Package layers has only tests: they state the layers of the repository, and check that every
// import between two folders runs downward.
//
// Code that only one directory uses belongs in that directory's internal, as the daemon is in
// cmd/lockstepd/internal. The groups under the root's internal hold shared code.
package layers
