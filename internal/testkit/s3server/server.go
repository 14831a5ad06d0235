// Package s3server runs SeaweedFS as a real S3 server for tests and benchmarks, on loopback and
// with static keys. scripts/s3-server installs the program and prints its path.
package s3server

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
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
	ports        []int
	cmd          *exec.Cmd
	exited       chan struct{}
}

// Start runs the program with its data and its log in dir, and waits until the bucket accepts
// objects or ctx ends. That takes about 17 seconds, which SeaweedFS spends waiting for volumes.
func Start(ctx context.Context, program, dir string) (*Server, error) {
	ports, err := freePorts(2 * len(parts))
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
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	s := &Server{Endpoint: "http://" + address, program: program, dir: dir, ports: ports}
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
func (s *Server) Restart(ctx context.Context) error {
	s.Stop()
	log, err := os.Create(s.logFile())
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(s.program, s.arguments()...)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = s.dir, log, log, diesWithParent()
	cmd.Env = []string{"HOME=" + s.dir, "TMPDIR=" + s.dir} // none of the user's keys or settings
	if err := cmd.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	s.cmd, s.exited = cmd, exited
	go func() {
		_ = cmd.Wait() // the log has the cause
		close(exited)
	}()
	if err := s.AddBucket(ctx, Bucket); err != nil {
		s.Stop()
		text, _ := os.ReadFile(s.logFile())
		return fmt.Errorf("s3server: %w; its log ends:\n%s", err, text[max(0, len(text)-4000):])
	}
	return nil
}

// Stop kills the server, also a paused one, and waits until it has exited.
func (s *Server) Stop() {
	if s.cmd != nil {
		_ = s.cmd.Process.Kill() // it may have exited
		<-s.exited
		s.cmd = nil
		for i, part := range parts { // SeaweedFS has no option for these paths
			_ = os.Remove(fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%d.sock", part, s.ports[2*i+1]))
		}
	}
}

// Pause makes the running server hang: its port accepts connections, but it does not respond.
func (s *Server) Pause() error { return setPaused(s.cmd.Process, true) }

// Resume ends a Pause.
func (s *Server) Resume() error { return setPaused(s.cmd.Process, false) }

// PID is the process id of the running server.
func (s *Server) PID() int { return s.cmd.Process.Pid }

func (s *Server) logFile() string { return filepath.Join(s.dir, "weed.log") }

func (s *Server) arguments() []string {
	args := []string{
		"server", "-dir=data", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
		"-master.peers=none", "-master.volumeSizeLimitMB=1024", "-volume.max=200",
		"-volume.minFreeSpace=100MiB", "-filer.localSocket=filer.sock",
		"-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock",
	}
	for i, part := range parts {
		args = append(args, fmt.Sprintf("-%s.port=%d", part, s.ports[2*i]),
			fmt.Sprintf("-%s.port.grpc=%d", part, s.ports[2*i+1]))
	}
	return args
}

// AddBucket creates a bucket if it is missing, and waits until it accepts objects.
func (s *Server) AddBucket(ctx context.Context, name string) error {
	for {
		err := s.tryWrite(ctx, name)
		if err == nil {
			return nil
		}
		select {
		case <-s.exited:
			return errors.New("the server has exited")
		case <-ctx.Done():
			return fmt.Errorf("the server is not ready: %w", err)
		case <-time.After(100 * time.Millisecond):
		}
	}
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

// freePorts returns ports below the range of outgoing connections, so that they are still free
// after a restart.
func freePorts(n int) ([]int, error) {
	var ports []int
	for range 1000 {
		port := 12000 + rand.IntN(8000)
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			continue
		}
		defer l.Close() // held until all are found, so that they differ
		if ports = append(ports, port); len(ports) == n {
			return ports, nil
		}
	}
	return nil, errors.New("s3server: no free ports between 12000 and 20000")
}
