// Command image writes a folder as a container image: an OCI archive that docker load, podman load and skopeo read. No
// container engine is needed, and no library: an image is an archive and three short texts in JSON, each named by its hash.
package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/base/release"
)

// defaultNames begin with the registry localhost, so that an engine without the image does not pull
// a stranger's from Docker Hub. The last name spares that to files which still use it.
const defaultNames = "localhost/lockstep/kafka:" + release.Number +
	",localhost/lockstep/kafka:latest,docker.io/lockstep/kafka:latest"

func main() {
	root := flag.String("root", "", "the directory that becomes the image's root")
	out := flag.String("out", "", "the archive to write")
	name := flag.String("name", defaultNames, "the image's names, with commas between them")
	arch := flag.String("arch", "amd64", "the architecture of what is in it")
	stamp := flag.Int64("time", 0, "when all of it was made, in Unix seconds")
	flag.Parse()
	if err := run(*root, *out, *name, *arch, time.Unix(*stamp, 0).UTC()); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

func run(root, out, name, arch string, made time.Time) error {
	layer, err := tarOf(root, made)
	if err != nil {
		return err
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	if _, err := z.Write(layer); err != nil {
		return err
	}
	if err := z.Close(); err != nil {
		return err
	}
	var a archive
	a.begin(made)
	blob := a.addBlob("application/vnd.oci.image.layer.v1.tar+gzip", packed.Bytes())
	config := a.addJSON("application/vnd.oci.image.config.v1+json", configOf(arch, digest(layer), made))
	manifest := a.addJSON("application/vnd.oci.image.manifest.v1+json", object{
		"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "config": config, "layers": []descriptor{blob},
	})
	names := strings.Split(name, ",")
	a.addFile("oci-layout", marshal(object{"imageLayoutVersion": "1.0.0"}))
	a.addFile("index.json", marshal(object{"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json", "manifests": named(manifest, names)}))
	// Versions of docker load before 25 go by this.
	a.addFile("manifest.json", marshal([]object{{"Config": config.path(), "RepoTags": names, "Layers": []string{blob.path()}}}))
	content, err := a.end()
	if err != nil {
		return err
	}
	return os.WriteFile(out, content, 0o644)
}

// named returns the entries of the index, one for each name of the image.
func named(manifest descriptor, names []string) (entries []descriptor) {
	for _, name := range names {
		registry, _, hasPath := strings.Cut(name, "/")
		if !hasPath || registry != "localhost" && !strings.ContainsAny(registry, ".:") {
			name = "docker.io/" + name
		}
		manifest.Annotations = map[string]string{
			"io.containerd.image.name":          name,
			"org.opencontainers.image.ref.name": name,
		}
		entries = append(entries, manifest)
	}
	return entries
}

type object map[string]any

// configOf is what the image says of itself: the same as Apache Kafka's.
func configOf(arch, layer string, made time.Time) object {
	none := struct{}{}
	return object{
		"architecture": arch, "os": "linux", "created": made,
		"rootfs":  object{"type": "layers", "diff_ids": []string{layer}},
		"history": []object{{"created": made, "created_by": "make image"}},
		"config": object{
			"User": "appuser", "Cmd": []string{"/etc/kafka/docker/run"}, "WorkingDir": "/", "StopSignal": "SIGTERM",
			"Env":          []string{"PATH=/opt/kafka/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
			"ExposedPorts": object{"9092/tcp": none},
			"Volumes":      object{"/etc/kafka/secrets": none, "/var/lib/kafka/data": none, "/mnt/shared/config": none},
			"Labels": object{
				"org.opencontainers.image.title":    "lockstep",
				"org.opencontainers.image.version":  release.Number,
				"org.opencontainers.image.licenses": "Apache-2.0",
			},
		},
	}
}

// descriptor refers to a part of an image.
type descriptor struct {
	MediaType   string            `json:"mediaType"`
	Digest      string            `json:"digest"`
	Size        int               `json:"size"`
	Annotations map[string]string `json:"annotations,omitempty"`
}

func (d *descriptor) path() string { return "blobs/" + strings.Replace(d.Digest, ":", "/", 1) }

func digest(content []byte) string {
	sum := sha256.Sum256(content)
	return "sha256:" + hex.EncodeToString(sum[:])
}

func marshal(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err) // strings and numbers
	}
	return text
}

// archive is the file under way. The first error stays.
type archive struct {
	buf  bytes.Buffer
	w    *tar.Writer
	made time.Time
	err  error
}

func (a *archive) begin(made time.Time) {
	a.w, a.made = tar.NewWriter(&a.buf), made
	for _, dir := range []string{"blobs/", "blobs/sha256/"} {
		a.err = errors.Join(a.err, a.w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: dir, Mode: 0o755, ModTime: made}))
	}
}

func (a *archive) addFile(name string, content []byte) {
	err := a.w.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o644, Size: int64(len(content)), ModTime: a.made})
	if err == nil {
		_, err = a.w.Write(content)
	}
	a.err = errors.Join(a.err, err)
}

func (a *archive) addBlob(mediaType string, content []byte) descriptor {
	d := descriptor{MediaType: mediaType, Digest: digest(content), Size: len(content)}
	a.addFile(d.path(), content)
	return d
}

func (a *archive) addJSON(mediaType string, v any) descriptor {
	return a.addBlob(mediaType, marshal(v))
}

func (a *archive) end() ([]byte, error) {
	err := errors.Join(a.err, a.w.Close()) // which writes the end
	return a.buf.Bytes(), err
}

// writable are the folders that any user may have to write to, and its group 0 in any case.
var writable = map[string]int64{
	"tmp": 0o1777, "opt/kafka/config": 0o777, "var/lib/kafka/data": 0o777, "etc/kafka/secrets": 0o775, "mnt/shared/config": 0o775,
	"bitnami/kafka": 0o777,
}

// tarOf is the root as a layer. Files belong to root, whichever user has built it.
func tarOf(root string, made time.Time) ([]byte, error) {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil || path == root {
			return err
		}
		return add(w, root, path, made)
	})
	err = errors.Join(err, w.Close()) // which writes the end
	return b.Bytes(), err
}

func add(w *tar.Writer, root, path string, made time.Time) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	link := ""
	if info.Mode()&fs.ModeSymlink != 0 {
		if link, err = os.Readlink(path); err != nil {
			return err
		}
	}
	h, err := tar.FileInfoHeader(info, link)
	if err != nil {
		return err
	}
	name, err := filepath.Rel(root, path)
	if err != nil {
		return err
	}
	h.Name, h.ModTime, h.Uid, h.Gid, h.Uname, h.Gname, h.Format = filepath.ToSlash(name), made, 0, 0, "", "", tar.FormatPAX
	if info.IsDir() {
		h.Name += "/"
	}
	if mode, ok := writable[filepath.ToSlash(name)]; ok {
		h.Mode = mode
	}
	if err := w.WriteHeader(h); err != nil || !info.Mode().IsRegular() {
		return err
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(w, f)
	return err
}
