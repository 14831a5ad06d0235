package osdisk

import "slices"

// fileID tells files apart, whatever their names.
type fileID struct{ dev, ino uint64 }

// list returns the sorted names in a directory, as disk.Disk wants them.
func (r *directory) list(name string) ([]string, error) {
	entries, err := r.read(name)
	if err != nil {
		return nil, err
	}
	names := make([]string, 0, len(entries))
	for _, e := range entries {
		switch {
		case e.Name() == lockName:
		case e.IsDir():
			names = append(names, e.Name()+"/")
		default:
			names = append(names, e.Name())
		}
	}
	slices.Sort(names)
	return names, nil
}
