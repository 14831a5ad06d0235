package auth

import "strings"

const (
	// maxCacheBytes bounds the cached decisions of all requesters together. A full cache is emptied.
	maxCacheBytes = 8 << 20
	// cacheEntryBytes is the size of a cached decision without its strings.
	cacheEntryBytes = 192
	// maxCachedName is the longest resource name whose decision is cached. Every topic name fits.
	maxCachedName = 255
)

// question is everything but the ACLs that a decision depends on.
type question struct {
	who requester
	action
	// anyResource marks a question of AllowedAny. No name can stand for it: clients choose names.
	anyResource bool
}

// decisionCache holds the decisions that were made with one version of the ACLs.
type decisionCache struct {
	acls    *ACLs
	allowed map[question]bool
	bytes   int // Invariant: bytes <= maxCacheBytes
}

// get returns the cached answer to q. On a miss it calls decide and caches the result.
func (c *decisionCache) get(acls *ACLs, q question, decide func() bool) bool {
	if c.acls != acls {
		*c = decisionCache{acls: acls}
	}
	allowed, known := c.allowed[q]
	if known {
		return allowed
	}
	allowed = decide()
	size := cacheEntryBytes + len(q.name) + len(q.who.principal) + len(q.who.host)
	if len(q.name) > maxCachedName || size > maxCacheBytes {
		return allowed
	}
	if c.allowed == nil || c.bytes+size > maxCacheBytes {
		c.allowed, c.bytes = map[question]bool{}, 0
	}
	q.name = strings.Clone(q.name) // the name may point into a request
	c.allowed[q], c.bytes = allowed, c.bytes+size
	return allowed
}
