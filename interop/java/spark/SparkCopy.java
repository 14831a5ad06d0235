import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

/**
 * Copies a topic at least once with Structured Streaming, until it is killed. The arguments are
 * the bootstrap servers, the input topic, the output topic and a directory for checkpoints.
 *
 * <p>It keeps the default timeouts, so a kill may stall it for a minute: docs/troubleshooting.md.
 */
public class SparkCopy {
    public static void main(String[] args) throws Exception {
        String servers = args[0], from = args[1], to = args[2], dir = args[3];
        var spark = SparkSession.builder()
            .master("local[2]")
            .config("spark.ui.enabled", false)
            .config("spark.driver.host", "127.0.0.1")
            .config("spark.driver.bindAddress", "127.0.0.1")
            .config("spark.log.level", "WARN")
            .getOrCreate();
        spark.readStream().format("kafka")
            .option("kafka.bootstrap.servers", servers)
            .option("subscribe", from)
            .option("startingOffsets", "earliest")
            .load()
            .selectExpr("value AS key", "value")
            .writeStream().format("kafka")
            .option("kafka.bootstrap.servers", servers)
            .option("topic", to)
            .option("checkpointLocation", dir)
            .trigger(Trigger.ProcessingTime("2 seconds"))
            .start()
            .awaitTermination();
    }
}
