package payments;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/**
 * Run with:
 * lockstep test --topic payments:1 --topic receipts:1 -- mvn -B -q surefire:test -DforkCount=0
 */
class PaymentsTest {
    static final String BROKERS = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    // Requests of this client id trigger no fault.
    static final Map<String, Object> OWN = Map.of(
            "bootstrap.servers", BROKERS, "client.id", "lockstep-test", "request.timeout.ms", 3000,
            "max.block.ms", 600_000, "delivery.timeout.ms", 600_000);
    static final List<String> PAYMENTS =
            IntStream.range(0, 20).mapToObj(i -> "payment-" + i).toList();
    // Polls of a second without a new receipt: longer than several faults and timeouts.
    static final int PATIENCE = 120;

    @Test
    void everyPaymentHasOneReceipt() {
        try (var bank = new KafkaProducer<>(OWN, new StringSerializer(), new StringSerializer())) {
            PAYMENTS.forEach(payment -> bank.send(new ProducerRecord<>("payments", payment)));
        }
        var service = new Thread(new Payments(BROKERS));
        service.setDaemon(true);
        service.start();
        try {
            assertEquals(PAYMENTS, readReceipts(), "receipts");
        } finally {
            service.interrupt();
        }
    }

    /** Reads up to the receipt of the last payment. */
    static List<String> readReceipts() {
        var config = new HashMap<>(OWN);
        config.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
        var receipts = new ArrayList<String>();
        var text = new StringDeserializer();
        try (var consumer = new KafkaConsumer<>(config, text, text)) {
            consumer.assign(List.of(new TopicPartition("receipts", 0)));
            var last = PAYMENTS.getLast();
            for (int idle = 0; !receipts.contains(last) && idle < PATIENCE; idle++) {
                for (var receipt : consumer.poll(Duration.ofSeconds(1))) {
                    receipts.add(receipt.value());
                    idle = 0;
                }
            }
        }
        return receipts;
    }
}
