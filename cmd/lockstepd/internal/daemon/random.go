package daemon

import (
	crand "crypto/rand"
	"encoding/binary"
	"hash/fnv"
	"math/rand/v2"
	"strings"

	"github.com/lockstep/lockstep/core/env"
)

// RandomSeed draws a seed from the system.
func RandomSeed() uint64 {
	var b [8]byte
	crand.Read(b[:]) // never fails
	return binary.LittleEndian.Uint64(b[:])
}

// RandomOf gives a stream for each purpose. What protects something does not follow from the seed, which is in the log.
func RandomOf(seed uint64) func(purpose string) *rand.Rand {
	return func(purpose string) *rand.Rand {
		if strings.HasPrefix(purpose, env.Secret) {
			return rand.New(unguessable{})
		}
		return rand.New(rand.NewPCG(seed, hash(purpose)))
	}
}

// unguessable is the random numbers of the system.
type unguessable struct{}

// Uint64 implements rand.Source.
func (unguessable) Uint64() uint64 { return RandomSeed() }

func hash(s string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(s))
	return h.Sum64()
}
