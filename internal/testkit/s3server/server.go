// Package s3server runs SeaweedFS as a real S3 server for tests and benchmarks, on loopback and
// with static keys. scripts/s3-server installs the program and prints its path.
package s3server

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// Variable is the environment variable in which make passes the path of the program, weed.
const Variable = "S3_SERVER"

// The bucket, and the keys of a user that may use buckets but not create them.
const (
	Region          = "us-east-1"
	Bucket          = "tiered"
	AccessKeyID     = "broker-key-id"
	SecretAccessKey = "broker-secret-key"
)

const identities = `{"identities": [
  {"name": "admin", "actions": ["Admin", "Read", "Write", "List"],
   "credentials": [{"accessKey": "admin-key-id", "secretKey": "admin-secret-key"}]},
  {"name": "broker", "actions": ["Read", "Write", "List"],
   "credentials": [{"accessKey": "` + AccessKeyID + `", "secretKey": "` + SecretAccessKey + `"}]}]}`

// parts are the services in the process. Each has an HTTP port and a gRPC port.
var parts = []string{"s3", "master", "volume", "filer"}

// Server is one process at a time, with a directory and ports that outlast it.
type Server struct {
	Endpoint string        // a URL
	Client   *minio.Client // of an administrator, without retries

	program, dir string
	firstPort    int
	process      *harness.Process
}

// Start runs the program with its data and its log in dir, and waits until the bucket accepts
// objects or ctx ends. That takes about 17 seconds, which SeaweedFS spends waiting for volumes.
func Start(ctx context.Context, program, dir string) (*Server, error) {
	port, err := harness.Ports(2 * len(parts))
	if err != nil {
		return nil, err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Join(dir, "data"), 0o755); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600); err != nil {
		return nil, err
	}
	address := harness.Addr(port)
	s := &Server{Endpoint: "http://" + address, program: program, dir: dir, firstPort: port}
	s.Client, err = minio.New(address, &minio.Options{
		Creds:  credentials.NewStaticV4("admin-key-id", "admin-secret-key", ""),
		Region: Region, MaxRetries: 1,
	})
	if err == nil {
		err = s.Restart(ctx)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// Restart stops the server if it runs, and starts it with the same objects and ports.
func (s *Server) Restart(ctx context.Context) (err error) {
	s.Stop()
	cmd := exec.Command(s.program, s.arguments()...)
	cmd.Dir = s.dir
	cmd.Env = []string{"HOME=" + s.dir, "TMPDIR=" + s.dir} // none of the user's keys or settings
	if s.process, err = harness.Start(cmd, filepath.Join(s.dir, "weed.log")); err != nil {
		return err
	}
	if err = s.AddBucket(ctx, Bucket); err != nil {
		s.Stop()
	}
	return err
}

// Stop kills the server, also a paused one, and waits until it has exited.
func (s *Server) Stop() {
	if s.process != nil {
		s.process.Kill()
		s.process = nil
		for i, part := range parts { // SeaweedFS has no option for these paths
			_ = os.Remove(fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%d.sock", part, s.firstPort+2*i+1))
		}
	}
}

// Pause makes the running server hang: its port accepts connections, but it does not respond.
func (s *Server) Pause() error { return s.process.Pause() }

// Resume ends a Pause.
func (s *Server) Resume() error { return s.process.Resume() }

// PID is the process id of the running server.
func (s *Server) PID() int { return s.process.PID() }

func (s *Server) arguments() []string {
	args := []string{
		"server", "-dir=data", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
		"-master.peers=none", "-master.volumeSizeLimitMB=1024", "-volume.max=200",
		"-volume.minFreeSpace=100MiB", "-filer.localSocket=filer.sock",
		"-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock",
	}
	for i, part := range parts {
		args = append(args, fmt.Sprintf("-%s.port=%d", part, s.firstPort+2*i),
			fmt.Sprintf("-%s.port.grpc=%d", part, s.firstPort+2*i+1))
	}
	return args
}

// AddBucket creates a bucket if it is missing, and waits until it accepts objects.
func (s *Server) AddBucket(ctx context.Context, name string) error {
	return s.process.Await(ctx, "the S3 server", func() error { return s.tryWrite(ctx, name) })
}

func (s *Server) tryWrite(ctx context.Context, bucket string) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	exists, err := s.Client.BucketExists(ctx, bucket)
	if err == nil && !exists {
		err = s.Client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{})
	}
	if err != nil {
		return err
	}
	const key, size = "ready", 64 << 10 // too large to be kept with the metadata
	// The write that creates the first volume may succeed while the master still warms up.
	for range 3 {
		content := strings.NewReader(strings.Repeat("x", size))
		_, err = s.Client.PutObject(ctx, bucket, key, content, size, minio.PutObjectOptions{})
		if err != nil {
			return err
		}
	}
	return s.Client.RemoveObject(ctx, bucket, key, minio.RemoveObjectOptions{})
}
