package lockstep;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.opentest4j.TestAbortedException;

/**
 * A cluster for JUnit Jupiter:
 *
 * <pre>{@code
 * @RegisterExtension
 * final ClusterExtension cluster = new ClusterExtension("--topic=orders:3");
 * }</pre>
 *
 * <p>An instance field has a fresh cluster for each test. A static field has one cluster for the
 * class and its nested classes, from before {@code @BeforeAll} until after {@code @AfterAll}; so
 * has an instance field of a class with {@code Lifecycle.PER_CLASS}.
 *
 * <p>When a test fails, the run's recording is saved to a file for "lockstep replay".
 */
public class ClusterExtension extends Cluster
        implements BeforeAllCallback, AfterAllCallback, BeforeEachCallback, AfterEachCallback,
                InvocationInterceptor {
    /** The class or test that has started the cluster and will stop it; null if there is none. */
    private String owner;

    /** Options are flags of "lockstep serve". */
    public ClusterExtension(String... options) {
        super(options);
    }

    @Override
    public void beforeAll(ExtensionContext testClass) {
        enter(testClass);
    }

    @Override
    public void beforeEach(ExtensionContext test) {
        enter(test);
    }

    @Override
    public void afterEach(ExtensionContext test) throws Exception {
        leave(test);
    }

    @Override
    public void afterAll(ExtensionContext testClass) {
        leave(testClass);
    }

    /** The failure of a dynamic test does not reach afterEach. */
    @Override
    public void interceptDynamicTest(
            Invocation<Void> test, DynamicTestInvocationContext invocation, ExtensionContext context)
            throws Throwable {
        try {
            test.proceed();
        } catch (Throwable thrown) {
            onThrown(thrown);
            throw thrown;
        }
    }

    private synchronized void enter(ExtensionContext context) {
        if (owner == null) {
            start();
            owner = context.getUniqueId();
        }
    }

    private synchronized void leave(ExtensionContext context) {
        context.getExecutionException().ifPresent(this::onThrown);
        if (context.getUniqueId().equals(owner)) {
            owner = null;
            close();
        }
    }

    private void onThrown(Throwable thrown) {
        if (!(thrown instanceof TestAbortedException) && isRunning()) {
            keepRecording();
        }
    }
}
