package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// ErrNoCommit means that git is missing or does not have a commit, as in a shallow clone.
var ErrNoCommit = errors.New("this copy of the repository does not have the commit")

// Build builds cmd/<program> of this tree into dir, with more flags for go build, and returns the
// file's path. It uses the versions of the root's go.mod, whichever module calls it.
func Build(ctx context.Context, program, dir string, flags ...string) (string, error) {
	root, err := findRoot(ctx)
	if err != nil {
		return "", err
	}
	return build(ctx, root, program, dir, flags...)
}

// BuildCommit builds cmd/<program> as it was at a commit, which is given by its hash. It returns
// the file's path in the user's cache directory, where later calls find it.
func BuildCommit(ctx context.Context, program, commit string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "lockstep-releases", commit)
	cached := executable(dir, program)
	if _, err := os.Stat(cached); err == nil {
		return cached, nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	source, err := os.MkdirTemp(dir, "source-") // another process may build the same commit
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(source)
	if err := extract(ctx, commit, source); err != nil {
		return "", err
	}
	built, err := build(ctx, source, program, source, "-buildvcs=false", "-trimpath")
	if err != nil {
		return "", err
	}
	return cached, os.Rename(built, cached)
}

// extract writes the files of a commit into dir.
func extract(ctx context.Context, commit, dir string) error {
	root, err := findRoot(ctx)
	if err != nil {
		return err
	}
	if err := Run(Command(ctx, "git", "cat-file", "-e", commit+"^{commit}")); err != nil {
		return fmt.Errorf("%w: %w", ErrNoCommit, err)
	}
	tar := filepath.Join(dir, "source.tar")
	if err := Run(Command(ctx, "git", "-C", root, "archive", "-o", tar, commit)); err != nil {
		return err
	}
	return Run(Command(ctx, "tar", "-xf", tar, "-C", dir))
}

func build(ctx context.Context, root, program, dir string, flags ...string) (string, error) {
	file, err := filepath.Abs(executable(dir, program))
	if err != nil {
		return "", err
	}
	args := slices.Concat([]string{"build", "-C", root, "-o", file}, flags)
	return file, Run(Command(ctx, "go", append(args, "./cmd/"+program)...))
}

func executable(dir, program string) string {
	if runtime.GOOS == "windows" {
		program += ".exe"
	}
	return filepath.Join(dir, program)
}

func findRoot(ctx context.Context) (string, error) {
	const module = "github.com/lockstep/lockstep"
	out, err := Command(ctx, "go", "list", "-m", "-f", "{{.Dir}}", module).Output()
	if err != nil {
		return "", fmt.Errorf("finding %s from the working directory: %w", module, err)
	}
	return strings.TrimSpace(string(out)), nil
}
