import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** One client of Apache Kafka's. ../survivor_test.go describes the commands and events. */
public class Survivor {
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final Map<String, Object> settings = new HashMap<>();
    private final String name;
    private KafkaProducer<String, String> producer;

    private Survivor(String bootstrap, String name) {
        this.name = name;
        settings.put("bootstrap.servers", bootstrap);
        settings.put("client.id", name);
    }

    public static void main(String[] args) throws Exception {
        Map<String, Survivor> clients = new HashMap<>();
        new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> {
            String[] words = line.split(" ");
            var client = clients.computeIfAbsent(words[0], name -> new Survivor(args[0], name));
            client.thread.execute(() -> client.run(words));
        });
        System.exit(0);
    }

    private void run(String[] words) {
        try {
            switch (words[1]) {
                case "consume" -> consume(words[2], words[3], words[4]);
                case "idempotent", "transactional" -> open(words[1].equals("transactional"));
                case "begin" -> producer.beginTransaction();
                case "send" -> producer.send(new ProducerRecord<>(name, words[2])).get();
                case "commit" -> producer.commitTransaction();
                case "abort" -> producer.abortTransaction();
                default -> throw new IllegalArgumentException(words[1]);
            }
            report("done ");
        } catch (ExecutionException | InterruptedException | RuntimeException e) {
            report("error " + e + (e.getCause() == null ? "" : ": " + e.getCause()));
        }
    }

    private void open(boolean isTransactional) {
        if (isTransactional) {
            settings.put("transactional.id", name);
            settings.put("transaction.timeout.ms", 600_000);
        }
        producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        if (isTransactional) {
            producer.initTransactions();
        }
    }

    private void consume(String topic, String protocol, String reset) throws InterruptedException {
        settings.put("group.id", name);
        settings.put("group.protocol", protocol.equals("consumer") ? "consumer" : "classic");
        settings.put("auto.offset.reset", reset);
        settings.put("auto.commit.interval.ms", 1000);
        var text = new StringDeserializer();
        var consumer = new KafkaConsumer<>(settings, text, text);
        if (protocol.equals("assigned")) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
        } else {
            consumer.subscribe(List.of(topic));
        }
        while (true) {
            try {
                consumer.poll(Duration.ofSeconds(1)).forEach(r -> report("record " + r.value()));
            } catch (RuntimeException e) { // a rebootstrap may throw IllegalStateException
                report("error " + e);
                Thread.sleep(1000);
            }
        }
    }

    private void report(String event) {
        System.out.println(name + " " + event.replace('\n', ' '));
    }
}
