import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Plain applications of Apache Kafka's own client. main.go describes the arguments and the roles. */
public class Swept {
    private static final String NAME = "app-" + System.getenv("LOCKSTEP_INSTANCE");
    private static final Duration POLL = Duration.ofMillis(200);
    private static volatile boolean stop;

    public static void main(String[] args) throws Exception {
        var closed = new CountDownLatch(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stop = true;
            try {
                closed.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }));
        try {
            switch (args[1]) {
                case "producer" -> produce();
                case "consumer" -> consume();
                default -> copy();
            }
        } finally {
            closed.countDown();
        }
    }

    private static void produce() throws Exception {
        var lines = new BufferedReader(new InputStreamReader(System.in));
        try (var producer = producer(Map.of())) {
            while (!stop) {
                if (!lines.ready()) {
                    Thread.sleep(20);
                    continue;
                }
                String line = lines.readLine();
                producer.send(new ProducerRecord<>("out", line, line), (metadata, error) -> {
                    if (error == null) System.out.println(line);
                    else System.err.println(error);
                });
            }
        }
    }

    private static void consume() {
        try (var consumer = consumer(Map.of())) {
            while (!stop) consumer.poll(POLL).forEach(r -> System.out.println(r.value()));
        }
    }

    private static void copy() {
        try (var producer = producer(Map.of("transactional.id", NAME));
                var consumer = consumer(Map.of("enable.auto.commit", false, "isolation.level", "read_committed"))) {
            producer.initTransactions();
            while (!stop) {
                var records = consumer.poll(POLL);
                if (records.isEmpty()) continue;
                producer.beginTransaction();
                try {
                    records.forEach(r -> producer.send(new ProducerRecord<>("out", r.key(), r.value())));
                    producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
                    producer.commitTransaction();
                } catch (TimeoutException e) {
                    throw e; // the commit may still succeed, so the producer must not abort
                } catch (KafkaException e) {
                    System.err.println(e);
                    producer.abortTransaction(); // throws after a fatal error
                    records.partitions().forEach(p -> consumer.seek(p, records.records(p).get(0).offset()));
                }
            }
        }
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> more) {
        return new KafkaProducer<>(settings(more), new StringSerializer(), new StringSerializer());
    }

    private static KafkaConsumer<String, String> consumer(Map<String, Object> more) {
        var settings = settings(more);
        settings.putAll(Map.of("group.id", "g", "auto.offset.reset", "earliest"));
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("in"));
        return consumer;
    }

    private static Map<String, Object> settings(Map<String, Object> more) {
        var settings = new HashMap<>(more);
        settings.putAll(Map.of("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"), "client.id", NAME));
        return settings;
    }
}
