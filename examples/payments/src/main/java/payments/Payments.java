package payments;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes exactly one receipt for each payment, in transactions. BUG=no-rewind plants a common bug:
 * after an abort the consumer continues at its position, so the aborted payments get no receipt.
 */
public class Payments implements Runnable {
    private static final boolean REWINDS = !"no-rewind".equals(System.getenv("BUG"));

    private final Map<String, Object> connection;

    public Payments(String brokers) {
        connection = Map.of(
                "bootstrap.servers", brokers,
                "client.id", "payments",
                "request.timeout.ms", 2000,
                "socket.connection.setup.timeout.ms", 2000,
                "socket.connection.setup.timeout.max.ms", 2000);
    }

    /** Runs until the thread is interrupted. After a fatal error it starts with new clients. */
    @Override
    public void run() {
        while (!Thread.currentThread().isInterrupted()) {
            try (var consumer = newConsumer(); var producer = newProducer()) {
                producer.initTransactions();
                consumer.subscribe(List.of("payments"));
                while (true) {
                    var payments = consumer.poll(Duration.ofSeconds(1));
                    if (!payments.isEmpty()) {
                        process(payments, consumer, producer);
                    }
                }
            } catch (KafkaException | IllegalStateException e) {
                System.err.println("payments stops: " + e);
            }
        }
    }

    private void process(ConsumerRecords<String, String> payments,
            Consumer<String, String> consumer, Producer<String, String> producer) {
        producer.beginTransaction();
        try {
            for (var payment : payments) {
                producer.send(new ProducerRecord<>("receipts", payment.key(), payment.value()));
            }
            producer.sendOffsetsToTransaction(payments.nextOffsets(), consumer.groupMetadata());
            producer.commitTransaction();
        } catch (KafkaException e) {
            System.err.println("payments aborts: " + e);
            producer.abortTransaction(); // throws if the error is fatal, or a commit is in doubt
            if (REWINDS) {
                for (var partition : payments.partitions()) {
                    consumer.seek(partition, payments.records(partition).get(0).offset());
                }
            }
        }
    }

    private Consumer<String, String> newConsumer() {
        var config = new HashMap<>(connection);
        config.putAll(Map.of(
                "group.id", "payments",
                "enable.auto.commit", false,
                "auto.offset.reset", "earliest",
                "max.poll.records", 2,
                "session.timeout.ms", 6000,
                "heartbeat.interval.ms", 1000,
                "max.poll.interval.ms", 15000));
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private Producer<String, String> newProducer() {
        var config = new HashMap<>(connection);
        config.putAll(Map.of("transactional.id", "payments-1", "delivery.timeout.ms", 3000));
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }
}
