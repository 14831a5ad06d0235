package lockstep;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Faults of clients and requests, and security, as the Java client sees them. */
class ClientsTest {
    @RegisterExtension
    final ClusterExtension cluster = new ClusterExtension("--brokers=1", "--topic=orders:1", "--topic=audit:1");

    /** A producer that does not retry. */
    private static KafkaProducer<String, String> producer(Map<String, Object> config, String client) {
        config.putAll(Map.of("client.id", client, "retries", 0, "enable.idempotence", false));
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private static Future<RecordMetadata> send(KafkaProducer<String, String> producer, String topic) {
        return producer.send(new ProducerRecord<>(topic, "x"));
    }

    /** Returns the record's offset, or the name of the exception. */
    private static String write(KafkaProducer<String, String> producer, String topic) throws InterruptedException {
        try {
            return String.valueOf(send(producer, topic).get().offset());
        } catch (ExecutionException e) {
            return e.getCause().getClass().getSimpleName();
        }
    }

    @Test
    void faultsOfRequestsHitWhatTheySelect() throws Exception {
        String client = "app \"1\" \\";
        try (var app = producer(cluster.clientConfig(), client); var other = producer(cluster.clientConfig(), "b")) {
            String counted = cluster.countRequests(Requests.of("Produce"));
            String failed = cluster.failRequests(
                    Requests.of("Produce").from(client).to("orders").times(2), "POLICY_VIOLATION");
            assertEquals(List.of("0", "0"), List.of(write(other, "orders"), write(app, "audit")));
            assertEquals("PolicyViolationException", write(app, "orders"));
            assertEquals("PolicyViolationException", write(app, "orders"));
            assertEquals("1", write(app, "orders"));
            assertEquals(List.of(2, 5), List.of(cluster.hits(failed), cluster.hits(counted)));

            cluster.failAppliedRequests(Requests.of("Produce"), "POLICY_VIOLATION");
            assertEquals("PolicyViolationException", write(app, "orders"));
            cluster.loseResponses(Requests.of("Produce"));
            assertEquals("NetworkException", write(app, "orders"));

            String delay = cluster.delayRequests(Requests.of("Produce"), "2m");
            var delayed = send(app, "orders");
            cluster.awaitHits(delay, 1);
            assertEquals("4", write(other, "orders"));
            cluster.advance("2m");
            assertEquals(5, delayed.get().offset());
        }
    }

    @Test
    void faultOfOneClientSparesTheOthers() throws Exception {
        Map<String, UnaryOperator<String>> faults = Map.of(
                "stall", cluster::stallClient, "zombie", cluster::zombieClient, "cut", cluster::cutClient);
        for (var fault : faults.entrySet()) {
            try (var app = producer(cluster.clientConfig(), "app-1"); var other = producer(cluster.clientConfig(), "b")) {
                app.partitionsFor("orders"); // or send would block
                String label = fault.getValue().apply("app*");
                var held = send(app, "orders");
                cluster.awaitHits(label, 1);
                assertTrue(cluster.state().contains(fault.getKey() + "-client"), cluster.state());
                send(other, "orders").get();
                assertFalse(held.isDone() && fault.getKey().equals("stall"));
                cluster.heal(label);
            }
        }
    }

    @Test
    void securedClusterEnforcesAcls() throws Exception {
        for (String mechanism : List.of("PLAIN", "SCRAM-SHA-512")) {
            try (var secured = new Cluster("--brokers=1", "--topic=orders:1", "--topic=audit:1", "--tls",
                    "--sasl=" + mechanism, "--user=billing:<p\"\\w>", "--acl=allow billing write topic:orders").start();
                    var billing = producer(secured.clientConfig(), "a");
                    var admin = producer(secured.clientConfig("admin"), "b")) {
                assertEquals("<p\"\\w>", secured.password("billing"));
                assertEquals("0", write(billing, "orders"));
                assertEquals("TopicAuthorizationException", write(billing, "audit"));
                assertEquals("0", write(admin, "audit"));
            }
        }
    }

    /** The command of lockstep test. */
    static class Application {
        public static void main(String[] args) throws Exception {
            try (var own = new Cluster("--topic=orders:1").start(); var app = producer(own.clientConfig(), "app")) {
                assertEquals(System.getenv("KAFKA_BOOTSTRAP_SERVERS"), own.brokers());
                assertEquals(System.getenv("KAFKA_SASL_JAAS_CONFIG"), own.clientConfig().get("sasl.jaas.config"));
                assertEquals("0", write(app, "orders"));
            }
        }
    }

    @Test
    void clusterGetsTheFaultsOfLockstepTest(@TempDir Path directory) throws Exception {
        Path faults = Files.writeString(
                directory.resolve("a.faults"), "at Produce 1 fault kind=fail-request for=1m error=POLICY_VIOLATION\n");
        String java = ProcessHandle.current().info().command().orElse("java");
        var command = new ProcessBuilder(Program.find(), "test", "--user=app:\"", "--replay=" + faults, "--", java,
                "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), Application.class.getName());
        command.environment().put("TMPDIR", directory.toString());
        Process run = command.redirectErrorStream(true).start();
        String output = new String(run.getInputStream().readAllBytes());
        assertEquals(1, run.waitFor(), output);
        assertTrue(output.contains("PolicyViolationException"), output);
    }
}
