package metadata

import (
	"fmt"

	"github.com/lockstep/lockstep/internal/base/kstring"
	"github.com/twmb/franz-go/pkg/kbin"

	"github.com/lockstep/lockstep/core/auth"
)

// AccessControlEntryRecord (18) adds an ACL.
type AccessControlEntryRecord struct{ ACL *auth.ACL }

// Key is 18.
func (*AccessControlEntryRecord) Key() int16 { return KeyAccessControlEntry }

// Version is 0.
func (*AccessControlEntryRecord) Version() int16 { return 0 }

func (x *AccessControlEntryRecord) append(dst []byte, _ int16) []byte {
	a := x.ACL
	dst = append(dst, a.ID[:]...)
	dst = kbin.AppendInt8(dst, int8(a.Type))
	dst = kstring.AppendCompact(dst, a.Name)
	dst = kbin.AppendInt8(dst, int8(a.Pattern))
	dst = kstring.AppendCompact(dst, a.Principal)
	dst = kstring.AppendCompact(dst, a.Host)
	dst = kbin.AppendInt8(dst, int8(a.Operation))
	dst = kbin.AppendInt8(dst, int8(a.Permission))
	return append(dst, 0)
}

func (x *AccessControlEntryRecord) read(r *reader, _ int16) {
	x.ACL = &auth.ACL{
		ID: r.uuid(), Type: auth.ResourceType(r.int8()), Name: r.string(), Pattern: auth.PatternType(r.int8()),
		Principal: r.string(), Host: r.string(), Operation: auth.Operation(r.int8()), Permission: auth.Permission(r.int8()),
	}
	r.noTags()
}

// RemoveAccessControlEntryRecord (19) removes an ACL.
type RemoveAccessControlEntryRecord struct{ ID [16]byte }

// Key is 19.
func (*RemoveAccessControlEntryRecord) Key() int16 { return KeyRemoveAccessControlEntry }

// Version is 0.
func (*RemoveAccessControlEntryRecord) Version() int16 { return 0 }

func (x *RemoveAccessControlEntryRecord) append(dst []byte, _ int16) []byte {
	return append(append(dst, x.ID[:]...), 0)
}

func (x *RemoveAccessControlEntryRecord) read(r *reader, _ int16) {
	x.ID = r.uuid()
	r.noTags()
}

// ACLs are all there are. The set never changes: when ACLs do, the image has another.
func (i *Image) ACLs() *auth.ACLs { return i.acls }

func (i *Image) applyACL(r *AccessControlEntryRecord) {
	if old := i.acls.Get(r.ACL.ID); old != nil {
		i.hash -= i.hashRecord(&AccessControlEntryRecord{old})
	}
	i.acls = i.acls.With(r.ACL)
	i.hash += i.hashRecord(r)
}

func (i *Image) applyRemoveACL(r *RemoveAccessControlEntryRecord) error {
	old := i.acls.Get(r.ID)
	if old == nil {
		return fmt.Errorf("%w: no ACL has the id %x", ErrInconsistent, r.ID)
	}
	i.acls = i.acls.Without(r.ID)
	i.hash -= i.hashRecord(&AccessControlEntryRecord{old})
	return nil
}
