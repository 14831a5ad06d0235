package lockstep;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Finds the program lockstep, and runs it for "java -jar". */
final class Program {
    private static final String PLATFORM = platform();
    private static final String FILE = PLATFORM.startsWith("windows") ? "lockstep.exe" : "lockstep";

    /** The copy of the jar's binary; null until the first use. */
    private static Path extracted;

    private Program() {}

    /** Returns $LOCKSTEP, or the binary in this jar, or the one on the PATH. */
    static synchronized String find() {
        String named = System.getenv("LOCKSTEP");
        if (named != null && !named.isEmpty()) {
            return named;
        }
        if (extracted == null) {
            extracted = extract();
        }
        return extracted != null ? extracted.toString() : onPath();
    }

    /** Copies the jar's binary into a private temporary directory. Returns null if it has none. */
    private static Path extract() {
        String resource = "bin/" + PLATFORM + "/" + FILE;
        try (InputStream binary = Program.class.getResourceAsStream(resource)) {
            if (binary == null) {
                return null;
            }
            Path file = Files.createTempDirectory("lockstep-").resolve(FILE);
            file.getParent().toFile().deleteOnExit();
            file.toFile().deleteOnExit();
            Files.copy(binary, file);
            if (!file.toFile().setExecutable(true) || !Files.isExecutable(file)) {
                throw new IOException(file + " is not executable, perhaps by the mount option noexec");
            }
            return file;
        } catch (IOException e) {
            throw new Cluster.Refused("cannot extract lockstep from the jar: " + e
                    + "; set java.io.tmpdir to another directory, or $LOCKSTEP to a lockstep binary");
        }
    }

    private static String onPath() {
        String path = System.getenv("PATH");
        for (String directory : (path == null ? "" : path).split(File.pathSeparator)) {
            File file = new File(directory, FILE);
            if (!directory.isEmpty() && file.isFile()) {
                return file.getPath();
            }
        }
        throw new Cluster.Refused("cannot run lockstep: it is not on the PATH, and this jar has no "
                + "binary for " + PLATFORM + "; use the jar of a release, or set $LOCKSTEP to the "
                + "path of a lockstep binary");
    }

    /** Returns Go's names for this operating system and processor, such as "darwin-arm64". */
    private static String platform() {
        String os = System.getProperty("os.name").split(" ")[0];
        String arch = System.getProperty("os.arch");
        return switch (os) {
            case "Linux" -> "linux";
            case "Mac" -> "darwin";
            case "Windows" -> "windows";
            default -> os;
        } + "-" + switch (arch) {
            case "x86_64" -> "amd64";
            case "aarch64" -> "arm64";
            default -> arch;
        };
    }

    /** Runs lockstep with these arguments, and exits with its exit code. */
    public static void main(String[] args) throws InterruptedException {
        List<String> command = new ArrayList<>(List.of(args));
        try {
            command.addFirst(find());
            Process lockstep = new ProcessBuilder(command).inheritIO().start();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(lockstep)));
            System.exit(lockstep.waitFor());
        } catch (IOException | Cluster.Refused e) {
            System.err.println(e.getMessage());
            System.exit(2);
        }
    }

    /** Ctrl+C reaches both processes, but SIGTERM only the JVM, which then passes it on. */
    private static void stop(Process lockstep) {
        lockstep.onExit().completeOnTimeout(lockstep, 2, TimeUnit.SECONDS).join().destroy();
        lockstep.onExit().join();
    }
}
