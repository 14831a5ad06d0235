package container

import (
	"testing"

	"github.com/lockstep/lockstep/core/config"
)

func TestVariablesConfigureTheObjectStore(t *testing.T) {
	node, _, warnings, err := load(t, apache+`KAFKA_REMOTE_LOG_STORAGE_SYSTEM_ENABLE=true
KAFKA_REMOTE_LOG_STORAGE_MANAGER_CLASS_NAME=`+config.AivenStorageManager+`
KAFKA_RSM_CONFIG_STORAGE_BACKEND_CLASS=`+config.AivenS3Backend+`
KAFKA_RSM_CONFIG_STORAGE_S3_BUCKET_NAME=b
KAFKA_RSM_CONFIG_STORAGE_AWS_ACCESS_KEY_ID=id
KAFKA_RSM_CONFIG_STORAGE_AWS_SECRET_ACCESS_KEY=s3cret
KAFKA_RSM_CONFIG_FETCH_CHUNK_CACHE_SIZE=1
KAFKA_RLMM_CONFIG_REMOTE_LOG_METADATA_TOPIC_NUM_PARTITIONS=5`)
	if err != nil {
		t.Fatal(err, warnings)
	}
	if err := node.Config.CheckIgnored(); err != nil {
		t.Error(err)
	}
	want := config.S3Bucket{Name: "b", AccessKeyID: "id", SecretAccessKey: "s3cret"}
	if got := node.Config.ObjectStore().S3; got == nil || *got != want {
		t.Errorf("the bucket is %+v", got)
	}
	if got := node.Config.RemoteMetadataTopic(1).Partitions; got != 5 {
		t.Errorf("the metadata topic has %d partitions", got)
	}
}
