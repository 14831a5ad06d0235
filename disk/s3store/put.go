package s3store

import (
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/internal/blocking"
)

// Put implements blocking.Backend, with one PUT and a checksum that the server verifies.
//
// The checksum is a CRC-32C, which costs a tenth of an MD5. It goes into a header, after a first
// pass over the body, because fewer servers understand trailers. A server that rejects the header
// gets Content-MD5 from then on.
func (b *bucket) Put(ctx context.Context, key string, body *blocking.Source) error {
	if !b.needsMD5.Load() {
		err := b.put(ctx, key, body, false)
		if !rejectsCRC(responseOf(err)) {
			return b.explain(err)
		}
		b.needsMD5.Store(true)
	}
	return b.explain(b.put(ctx, key, body, true))
}

func (b *bucket) put(ctx context.Context, key string, body *blocking.Source, withMD5 bool) error {
	o := minio.PutObjectOptions{DisableContentSha256: true, StorageClass: b.options.StorageClass}
	var md5Sum string
	var err error
	if withMD5 {
		md5Sum, err = checksum(md5.New(), body)
	} else {
		var crc string
		crc, err = checksum(crc32.New(crc32.MakeTable(crc32.Castagnoli)), body)
		o.UserMetadata = map[string]string{"X-Amz-Checksum-Crc32c": crc}
	}
	if err != nil {
		return err
	}
	name := b.options.Bucket
	info, err := b.client.PutObject(ctx, name, key, body.Reader(0), body.Len(), md5Sum, "", o)
	if err == nil && info.ETag == "" {
		return fmt.Errorf("the response has no ETag; %s: %w", notS3, disk.ErrStoreRejected)
	}
	return err
}

func checksum(h hash.Hash, body *blocking.Source) (string, error) {
	buffer := make([]byte, min(body.Len()+1, 128<<10))
	_, err := io.CopyBuffer(h, body.Reader(0), buffer)
	return base64.StdEncoding.EncodeToString(h.Sum(nil)), err
}

// rejectsCRC reports whether a server does not support the header, as opposed to a wrong sum.
func rejectsCRC(r minio.ErrorResponse) bool {
	if r.StatusCode == http.StatusNotImplemented {
		return true
	}
	message := strings.ToLower(r.Message)
	return (r.Code == "InvalidArgument" || r.Code == "InvalidRequest") &&
		(strings.Contains(message, "checksum") || strings.Contains(message, "content-md5"))
}
