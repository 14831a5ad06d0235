package refunds;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes at least one refund for each return. It has no test:
 *
 * <pre>
 * mvn -q compile dependency:copy-dependencies -DoutputDirectory=target/lib
 * lockstep test --app 'java -cp "target/classes:target/lib/*" refunds.Refunds' \
 *     --instances 2 --input returns --output refunds --expect at-least-once
 * </pre>
 *
 * <p>BUG=no-wait plants a common bug: it commits while its refunds are in the producer's buffer.
 */
public final class Refunds {
    private static final boolean WAITS = !"no-wait".equals(System.getenv("BUG"));
    private static final Map<String, Object> CONNECTION = Map.of(
            "bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"),
            "client.id", "refunds-" + System.getenv().getOrDefault("LOCKSTEP_INSTANCE", "1"),
            "request.timeout.ms", 3000,
            "socket.connection.setup.timeout.ms", 3000,
            "socket.connection.setup.timeout.max.ms", 3000);

    private Refunds() {}

    /** An error ends the process. Its supervisor starts it again, from the committed offsets. */
    public static void main(String[] args) throws ExecutionException, InterruptedException {
        try (var consumer = newConsumer(); var producer = newProducer()) {
            consumer.subscribe(List.of("returns"));
            while (true) {
                refund(consumer, producer);
            }
        }
    }

    private static void refund(Consumer<String, String> consumer, Producer<String, String> producer)
            throws ExecutionException, InterruptedException {
        var returns = consumer.poll(Duration.ofSeconds(1));
        var writes = new ArrayList<Future<?>>();
        for (var item : returns) {
            writes.add(producer.send(new ProducerRecord<>("refunds", item.key(), item.value())));
        }
        if (WAITS) {
            producer.flush();
            for (var write : writes) {
                write.get();
            }
        }
        try {
            consumer.commitSync(returns.nextOffsets());
        } catch (RebalanceInProgressException e) {
            System.err.println("the next owner repeats these returns: " + e.getMessage());
        }
    }

    private static Consumer<String, String> newConsumer() {
        var config = new HashMap<>(CONNECTION);
        config.putAll(Map.of(
                "group.id", "refunds",
                "enable.auto.commit", false,
                "auto.offset.reset", "earliest",
                "session.timeout.ms", 6000,
                "heartbeat.interval.ms", 1000,
                "max.poll.interval.ms", 15000));
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static Producer<String, String> newProducer() {
        var config = new HashMap<>(CONNECTION);
        config.put("linger.ms", 500);
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }
}
