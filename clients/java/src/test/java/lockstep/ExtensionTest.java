package lockstep;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs the classes of a user with JUnit. Maven itself does not run static nested classes. */
class ExtensionTest {
    static class Shared {
        @RegisterExtension
        static final ClusterExtension cluster = new ClusterExtension("--brokers=1");

        @BeforeAll
        static void mark() {
            cluster.countRequests(Requests.of("Produce").from("mark"));
        }

        @AfterAll
        static void isMarked() {
            assertTrue(cluster.state().contains("mark"));
        }

        @Test
        void fails() {
            fail();
        }

        @Nested
        class Inner {
            @RepeatedTest(2)
            void passes() {
                isMarked();
            }
        }
    }

    static class Fresh {
        @RegisterExtension
        final ClusterExtension cluster = new ClusterExtension("--brokers=1");

        @RepeatedTest(2)
        void passes() {
            assertFalse(cluster.state().contains("mark"));
            cluster.countRequests(Requests.of("Produce").from("mark"));
        }

        @Test
        void fails() {
            fail();
        }

        @Test
        void aborts() {
            Assumptions.abort();
        }

        @TestFactory
        List<DynamicTest> failsDynamically() {
            return List.of(DynamicTest.dynamicTest("fails", () -> fail()));
        }
    }

    static class BrokenSetup {
        @RegisterExtension
        static final ClusterExtension cluster = new ClusterExtension("--brokers=1");

        @BeforeAll
        static void fails() {
            fail();
        }

        @Test
        void neverRuns() {}
    }

    private static void check(Class<?> tests, int passes, int failures) throws Exception {
        var summary = new SummaryGeneratingListener();
        var printed = new ByteArrayOutputStream();
        PrintStream usual = System.err;
        System.setErr(new PrintStream(printed, true));
        try {
            var request = LauncherDiscoveryRequestBuilder.request().selectors(selectClass(tests));
            LauncherFactory.create().execute(request.build(), summary);
        } finally {
            System.setErr(usual);
        }
        var named = Pattern.compile("lockstep replay (.+)").matcher(printed.toString());
        List<Path> files = named.results().map(found -> Path.of(found.group(1))).toList();
        for (Path file : files) {
            assertTrue(Files.readString(file).contains("\ndigest "));
            Files.delete(file);
        }
        assertEquals(passes, summary.getSummary().getTestsSucceededCount());
        assertEquals(failures, summary.getSummary().getTotalFailureCount());
        assertEquals(failures, files.size(), printed.toString());
    }

    @Test
    void staticFieldHasOneClusterForTheClass() throws Exception {
        check(Shared.class, 2, 1);
        assertFalse(Shared.cluster.isRunning());
    }

    @Test
    void instanceFieldHasAClusterForEachTest() throws Exception {
        check(Fresh.class, 2, 2);
    }

    @Test
    void failedBeforeAllLeavesARecording() throws Exception {
        check(BrokenSetup.class, 0, 1);
    }

    @Test
    void clusterThatHasNotStartedSaysSo() {
        var refused = assertThrows(Cluster.Refused.class, new ClusterExtension()::brokers);
        assertTrue(refused.getMessage().contains("has not started"), refused.getMessage());
    }
}
