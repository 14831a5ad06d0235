package lockstep;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.ConnectException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ClusterTest {
    @RegisterExtension
    final ClusterExtension cluster = new ClusterExtension("--topic=orders:1");

    @Test
    void leaderDiesAndNothingIsLost() throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", cluster.brokers());
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < 20; i++) {
                if (i == 10) {
                    cluster.kill("leader:orders/0");
                    cluster.awaitLeader("orders/0");
                }
                assertEquals(i, producer.send(new ProducerRecord<>("orders", "order " + i)).get().offset());
            }
        }
        cluster.heal("");
        cluster.awaitWell();
        assertTrue(cluster.records().contains("\"acknowledged\":20,\"lost\":0"), cluster.records());
    }

    @Test
    void refusalsNameTheCause() {
        var refused = assertThrows(Cluster.Refused.class, () -> cluster.kill("n7"));
        assertTrue(refused.getMessage().startsWith("no host \"n7\""), refused.getMessage());
    }

    /** A program that does not close its cluster. */
    static class Forgetful {
        public static void main(String[] args) {
            System.out.println(new Cluster("--brokers=1").start().brokers());
            Runtime.getRuntime().halt(9); // no hook runs, as when it is killed
        }
    }

    @Test
    void clusterEndsWithItsProgram() throws Exception {
        String java = ProcessHandle.current().info().command().orElse("java");
        String classes = System.getProperty("java.class.path");
        var program = new ProcessBuilder(java, "-cp", classes, Forgetful.class.getName()).start();
        String[] address = program.inputReader().readLine().split(":");
        assertEquals(9, program.waitFor());
        assertTimeoutPreemptively(Duration.ofSeconds(10), () -> assertThrows(ConnectException.class, () -> {
            while (true) {
                try {
                    new Socket(address[0], Integer.parseInt(address[1])).close();
                } catch (ConnectException refused) {
                    throw refused;
                } catch (SocketException _) {
                    // A listener that closes resets the connections in its queue.
                }
            }
        }));
    }

    @Test
    void closedClusterSaysSo() {
        var other = new Cluster("--brokers=1").start();
        other.close();
        other.close();
        var refused = assertThrows(Cluster.Refused.class, other::state);
        assertTrue(refused.getMessage().contains("has ended"), refused.getMessage());
    }
}
