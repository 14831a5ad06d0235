package container

import "testing"

func TestDefaultLogDirIsTheVolumeUnlessTheRecordsAreElsewhere(t *testing.T) {
	const image = dataVolume + "/.keep=\n/bitnami/kafka/.keep=\n/tmp/.keep=\n"
	mounts := func(dirs ...string) string {
		table := mountTable + "=1 0 0:1 / / rw - overlay overlay rw"
		for _, dir := range dirs {
			table += "<LF>2 1 8:1 /source " + dir + " rw - ext4 /dev/sda1 rw"
		}
		return image + table + "\n"
	}
	data := func(dir string) string { return dir + "/meta.properties=\n" }
	const old, plainOld = "/tmp/kafka-logs", "/tmp/kraft-combined-logs"
	engine := mounts(dataVolume)
	for _, c := range []struct{ container, want string }{
		{engine, volumeLogDir},
		{engine + apache, volumeLogDir},
		{engine + bitnami, volumeLogDir},
		{image + apache, volumeLogDir},
		{mounts() + apache, volumeLogDir},
		{mounts(dataVolume, "/tmp") + apache, volumeLogDir},
		{mounts(dataVolume, bitnamiMounted) + bitnami, volumeLogDir},
		{mounts(dataVolume, "/bitnami") + apache, volumeLogDir},

		{engine + data(plainOld), plainOld},
		{engine + apache + data(old) + data(volumeLogDir), old},
		{engine + apache + old + "/__cluster_metadata-0/quorum-state=\n" + data(volumeLogDir), old},
		{engine + apache + old + "/lost+found=", old},
		{mounts("/tmp") + apache, old},
		{engine + bitnami + data(bitnamiData), bitnamiData},
		{mounts(dataVolume, "/bitnami") + bitnami, bitnamiData},
		{mounts(dataVolume, "/bitnami/kafka") + bitnami, bitnamiData},
		{image + bitnami, bitnamiData},

		{mounts(dataVolume, "/bitnami") + bitnami + data(volumeLogDir), volumeLogDir},
		{engine + apache + data(dataVolume), dataVolume},
		{engine + apache + data(old) + "KAFKA_LOG_DIRS=ROOT/own", "/own"},
	} {
		expectKeys(t, c.container, "log.dirs=ROOT"+c.want)
	}
}
