//go:build !synctests

package kafkatest

// clientsBlockDurably is false without the build tag, so responses must not wait for a bubble's
// clock.
const clientsBlockDurably = false
