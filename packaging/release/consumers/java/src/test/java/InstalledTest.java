import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import lockstep.ClusterExtension;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A user's test of the installed jar. */
class InstalledTest {
    @RegisterExtension
    final ClusterExtension cluster = new ClusterExtension("--topic=orders:1");

    @Test
    void aRecordSurvivesItsLeader() throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", cluster.brokers());
        var write = new StringSerializer();
        try (var producer = new KafkaProducer<>(config, write, write)) {
            producer.send(new ProducerRecord<>("orders", "paid")).get();
        }
        cluster.kill("leader:orders/0");
        cluster.awaitLeader("orders");
        var read = new StringDeserializer();
        try (var consumer = new KafkaConsumer<>(config, read, read)) {
            consumer.assign(List.of(new TopicPartition("orders", 0)));
            consumer.seekToBeginning(consumer.assignment());
            assertEquals("paid", consumer.poll(Duration.ofMinutes(2)).iterator().next().value());
        }
    }
}
