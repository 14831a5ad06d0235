package datadir

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// LocalStoreDir is the directory in which Kafka's LocalTieredStorage keeps all its objects.
const LocalStoreDir = "kafka-tiered-storage"

// ListStore returns the objects in a copy of a remote store, whose keys are the paths below root.
// With topics it leaves out the objects that cannot belong to them.
func ListStore(root string, topics []string) (objects []File, err error) {
	top := "."
	if _, err := os.Stat(filepath.Join(root, LocalStoreDir)); err == nil {
		top = LocalStoreDir
	}
	err = fs.WalkDir(os.DirFS(root), top, func(key string, e fs.DirEntry, err error) error {
		if err == nil && e.IsDir() && e.Name() == "lost+found" {
			return fs.SkipDir
		}
		isOf := func(topic string) bool { return strings.Contains(key, topic+"-") }
		if err != nil || e.IsDir() || len(topics) > 0 && !slices.ContainsFunc(topics, isOf) {
			return err
		}
		info, err := os.Stat(filepath.Join(root, filepath.FromSlash(key)))
		if err == nil && info.Mode().IsRegular() {
			objects = append(objects, File{key, info.Size()})
		}
		return err
	})
	return objects, err
}
