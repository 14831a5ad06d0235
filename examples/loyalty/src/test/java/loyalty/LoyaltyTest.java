package loyalty;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Run with:
 * lockstep test --topic purchases:1 --topic balances:1 -- mvn -B -q surefire:test -DforkCount=0
 */
class LoyaltyTest {
    static final String BROKERS = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    // Requests of this client id trigger no fault.
    static final Map<String, Object> OWN = Map.of(
            "bootstrap.servers", BROKERS, "client.id", "lockstep-test", "request.timeout.ms", 3000,
            "max.block.ms", 600_000, "delivery.timeout.ms", 600_000);
    // Polls of a second for one balance: longer than several faults and timeouts.
    static final int PATIENCE = 120;

    @Test
    void everyPurchaseCountsOnce(@TempDir Path stateDir) {
        var config = new HashMap<>(OWN);
        config.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
        try (var shop = new KafkaProducer<>(OWN, new StringSerializer(), new LongSerializer());
                var balances =
                        new KafkaConsumer<>(config, new StringDeserializer(), new LongDeserializer());
                var loyalty = Loyalty.create(BROKERS, stateDir)) {
            balances.assign(List.of(new TopicPartition("balances", 0)));
            loyalty.start();
            long total = 0;
            // Each purchase is one digit of the balance, so a wrong balance shows which one it was.
            for (long points = 1; points <= 100_000; points *= 10) {
                shop.send(new ProducerRecord<>("purchases", "alice", points));
                total += points;
                assertEquals(total, awaitBalance(balances, total), "alice's balance");
            }
        }
    }

    /** Returns the latest balance when it has reached a minimum, or when patience ends. */
    static long awaitBalance(KafkaConsumer<String, Long> balances, long minimum) {
        long balance = 0;
        for (int polls = 0; balance < minimum && polls < PATIENCE; polls++) {
            for (var update : balances.poll(Duration.ofSeconds(1))) {
                balance = update.value();
            }
        }
        return balance;
    }
}
