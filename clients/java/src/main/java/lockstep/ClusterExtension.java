package lockstep;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A cluster for each test of a JUnit 5 class:
 *
 * <pre>{@code
 * @RegisterExtension
 * final ClusterExtension cluster = new ClusterExtension("--topic=orders:3");
 * }</pre>
 *
 * <p>When a test fails, the run's recording is saved to a file for "lockstep replay".
 */
public class ClusterExtension extends Cluster implements BeforeEachCallback, AfterEachCallback {
    /** Options are flags of "lockstep serve". */
    public ClusterExtension(String... options) {
        super(options);
    }

    @Override
    public void beforeEach(ExtensionContext test) {
        start();
    }

    @Override
    public void afterEach(ExtensionContext test) throws Exception {
        if (test.getExecutionException().isPresent() && isRunning()) {
            Path file = Files.createTempFile("lockstep-", ".txt");
            Files.writeString(file, recording());
            System.err.println("see what happened in the cluster with: lockstep replay " + file);
        }
        close();
    }
}
