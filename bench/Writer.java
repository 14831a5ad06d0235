import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes a record for each byte of its input, and prints a byte when it is acknowledged.
 * Arguments: topic, partition, and the producer's settings as key=value.
 */
public class Writer {
    public static void main(String[] args) throws Exception {
        var settings = new Properties();
        for (int i = 2; i < args.length; i++) {
            String[] pair = args[i].split("=", 2);
            settings.put(pair[0], pair[1]);
        }
        var text = new StringSerializer();
        int partition = Integer.parseInt(args[1]);
        try (var producer = new KafkaProducer<>(settings, text, text)) {
            while (System.in.read() >= 0) {
                producer.send(new ProducerRecord<>(args[0], partition, null, "record")).get();
                System.out.write('.');
                System.out.flush();
            }
        }
    }
}
