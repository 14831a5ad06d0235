import java.time.Duration;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Copies a topic exactly once, until it is killed. The arguments are the bootstrap servers, the
 * input topic, the output topic and a directory for checkpoints.
 */
public class FlinkCopy {
    public static void main(String[] args) throws Exception {
        String servers = args[0], from = args[1], to = args[2], dir = args[3];
        var config = new Configuration();
        for (String key : new String[] {
            "jobmanager.rpc.address", "jobmanager.bind-host", "taskmanager.host",
            "taskmanager.bind-host", "rest.address", "rest.bind-address",
        }) {
            config.setString(key, "127.0.0.1");
        }
        config.setString("rest.bind-port", "0");
        config.setString("execution.checkpointing.dir", "file://" + dir);
        config.setString("restart-strategy.type", "fixed-delay");
        config.setString("restart-strategy.fixed-delay.attempts", "20");
        var flink = StreamExecutionEnvironment.createLocalEnvironment(2, config);
        flink.enableCheckpointing(1000);

        var source = KafkaSource.<String>builder()
            .setBootstrapServers(servers)
            .setTopics(from)
            .setGroupId(from)
            .setStartingOffsets(OffsetsInitializer.earliest())
            .setValueOnlyDeserializer(new SimpleStringSchema())
            .build();
        var sink = KafkaSink.<String>builder()
            .setBootstrapServers(servers)
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix(to)
            // Flink's default of one hour exceeds the brokers' transaction.max.timeout.ms.
            .setProperty("transaction.timeout.ms", "" + Duration.ofMinutes(10).toMillis())
            .setRecordSerializer(KafkaRecordSerializationSchema.builder()
                .setTopic(to)
                .setKeySerializationSchema(new SimpleStringSchema())
                .setValueSerializationSchema(new SimpleStringSchema())
                .build())
            .build();
        flink.fromSource(source, WatermarkStrategy.noWatermarks(), from).sinkTo(sink);
        flink.execute();
    }
}
