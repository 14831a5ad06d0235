package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/lockstep/lockstep/internal/testkit/s3server"
)

// s3Program is the S3 server's program, or empty. make bench sets the variable.
func s3Program() string { return os.Getenv(s3server.Variable) }

// bucket is a store on a real S3 server, in the layout of Aiven's plugin.
type bucket struct{ server *s3server.Server }

func startBucket(ctx context.Context, dir string) (store, error) {
	server, err := s3server.Start(ctx, s3Program(), dir)
	if err != nil {
		return nil, err
	}
	return &bucket{server}, nil
}

func (b *bucket) pids() []int { return []int{b.server.PID()} }
func (b *bucket) stop()       { b.server.Stop() }

func (b *bucket) properties() []string {
	return []string{
		"remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager",
		"rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage",
		fmt.Sprint("rsm.config.chunk.size=", 4*mib),
		"rsm.config.storage.s3.endpoint.url=" + b.server.Endpoint,
		"rsm.config.storage.s3.path.style.access.enabled=true",
		"rsm.config.storage.s3.region=" + s3server.Region,
		"rsm.config.storage.s3.bucket.name=" + s3server.Bucket,
		"rsm.config.storage.aws.access.key.id=" + s3server.AccessKeyID,
		"rsm.config.storage.aws.secret.access.key=" + s3server.SecretAccessKey,
	}
}

func (b *bucket) segments(ctx context.Context) (objects []object, err error) {
	options := minio.ListObjectsOptions{Prefix: topic + "-", Recursive: true}
	for o := range b.server.Client.ListObjectsIter(ctx, s3server.Bucket, options) {
		if o.Err != nil {
			return nil, fmt.Errorf("listing the bucket: %w", o.Err)
		}
		if strings.HasSuffix(o.Key, logSuffix) {
			objects = append(objects, object{o.Key, o.Size})
		}
	}
	return objects, nil
}

func (b *bucket) locate(ctx context.Context, o object) (string, error) {
	url, err := b.server.Client.PresignedGetObject(ctx, s3server.Bucket, o.key, time.Hour, nil)
	if err != nil {
		return "", err
	}
	return url.String(), nil
}

func (b *bucket) copyPlainly(ctx context.Context, key string, from *os.File, size int64) error {
	options := minio.PutObjectOptions{DisableMultipart: true, DisableContentSha256: true}
	if _, err := b.server.Client.PutObject(ctx, s3server.Bucket, key, from, size, options); err != nil {
		return err
	}
	return b.download(ctx, object{key, size}, make([]byte, mib))
}

// downloadRate downloads the segments one after the other, with one request each, and discards
// their bytes. It returns MB/s.
func (b *bucket) downloadRate(ctx context.Context) (float64, error) {
	objects, err := b.segments(ctx)
	if err != nil {
		return 0, err
	}
	buffer := make([]byte, mib)
	began := time.Now()
	for _, o := range objects {
		if err := b.download(ctx, o, buffer); err != nil {
			return 0, fmt.Errorf("downloading %s: %w", o.key, err)
		}
	}
	return float64(sizeOf(objects)) / 1e6 / time.Since(began).Seconds(), nil
}

func (b *bucket) download(ctx context.Context, o object, buffer []byte) error {
	client := minio.Core{Client: b.server.Client}
	body, _, _, err := client.GetObject(ctx, s3server.Bucket, o.key, minio.GetObjectOptions{})
	if err != nil {
		return err
	}
	defer body.Close()
	n, err := discard(body, buffer)
	if err == nil && n != o.size {
		err = fmt.Errorf("it has %d bytes, and the listing says %d", n, o.size)
	}
	return err
}
