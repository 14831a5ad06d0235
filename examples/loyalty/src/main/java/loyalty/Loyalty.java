package loyalty;

import static org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse.REPLACE_THREAD;

import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * Sums the loyalty points of each customer's purchases. BUG=at-least-once plants a common bug: the
 * application keeps the default processing guarantee, so a purchase that it reads again counts
 * twice.
 */
public class Loyalty {
    /** Returns the application, which the caller starts and closes. */
    public static KafkaStreams create(String brokers, Path stateDir) {
        var builder = new StreamsBuilder();
        builder.stream("purchases", Consumed.with(Serdes.String(), Serdes.Long()))
                .groupByKey()
                .reduce(Long::sum, Materialized.as(Stores.inMemoryKeyValueStore("points")))
                .toStream()
                .to("balances");
        var streams = new KafkaStreams(builder.build(), config(brokers, stateDir));
        streams.setUncaughtExceptionHandler(error -> {
            System.err.println("loyalty replaces its thread: " + error);
            return REPLACE_THREAD;
        });
        return streams;
    }

    private static Properties config(String brokers, Path stateDir) {
        var config = new Properties();
        config.put("application.id", "loyalty");
        config.put("client.id", "loyalty");
        config.put("bootstrap.servers", brokers);
        config.put("state.dir", stateDir.toString());
        config.put("commit.interval.ms", 500);
        config.put("request.timeout.ms", 2000);
        config.put("socket.connection.setup.timeout.ms", 2000);
        config.put("socket.connection.setup.timeout.max.ms", 2000);
        config.put("session.timeout.ms", 6000);
        config.put("heartbeat.interval.ms", 1000);
        config.put("max.poll.interval.ms", 15000);
        if (!"at-least-once".equals(System.getenv("BUG"))) {
            config.put("processing.guarantee", "exactly_once_v2");
        }
        return config;
    }
}
