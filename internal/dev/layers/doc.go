// Package layers has only tests: they state the layers of the repository, and check that every
// import between two folders runs downward.
package layers
