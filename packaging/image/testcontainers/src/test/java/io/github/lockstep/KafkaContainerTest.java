package io.github.lockstep;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.testcontainers.containers.Network;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** The container of testcontainers' module for apache/kafka, with this image in its place. */
class KafkaContainerTest {
    private static final DockerImageName IMAGE =
            DockerImageName.parse("localhost/lockstep/kafka:latest").asCompatibleSubstituteFor("apache/kafka");

    @Test
    void recordsComeBack() throws Exception {
        try (KafkaContainer kafka = new KafkaContainer(IMAGE)) {
            kafka.start();
            writeAndRead(kafka.getBootstrapServers());
        }
    }

    @Test
    void otherContainersHaveAListenerOfTheirOwn() throws Exception {
        try (Network network = Network.newNetwork();
                KafkaContainer kafka = new KafkaContainer(IMAGE).withNetwork(network).withListener("kafka:19092")) {
            kafka.start();
            writeAndRead(kafka.getBootstrapServers());
            String address = "kafka:19092";
            String versions = kafka.execInContainer("/opt/kafka/bin/kafka-broker-api-versions.sh",
                    "--bootstrap-server", address).getStdout();
            assertEquals(address, versions.split(" ")[0]);
        }
    }

    private static void writeAndRead(String servers) throws Exception {
        List<String> sent = List.of("one", "two", "three");
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer())) {
            for (String value : sent) {
                producer.send(new ProducerRecord<>("events", value)).get();
            }
        }
        Map<String, Object> settings =
                Map.of("bootstrap.servers", servers, "group.id", "readers", "auto.offset.reset", "earliest");
        List<String> received = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("events"));
            for (int polls = 0; polls < 60 && received.size() < sent.size(); polls++) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> received.add(record.value()));
            }
        }
        assertEquals(sent, received);
    }
}
