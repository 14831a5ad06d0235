package lockstep;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A simulated Kafka cluster of several brokers. It starts in milliseconds, and a test decides what
 * breaks. It runs the program lockstep: the one that the environment variable LOCKSTEP names, or the
 * one on the PATH. Under "lockstep test" it has the faults of that run.
 *
 * <p>Nodes are named n1, n2 and so on, or by their role: "controller", "leader:orders/0".
 */
public class Cluster implements AutoCloseable {
    /** The host of all clients, for {@link #cut} and {@link #isolate}. */
    public static final String CLIENTS = "clients";

    /** An operation failed; the message gives the cause. */
    public static class Refused extends RuntimeException {
        private static final long serialVersionUID = 1;

        Refused(String why) {
            super(why);
        }
    }

    private final List<String> options;
    private final HttpClient http = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build();
    private Process process;
    /** The line that lockstep serve has printed; null before the start. */
    private Map<String, String> notice;

    /** Options are flags of "lockstep serve", such as "--topic=orders:2", "--tls" and "--sasl=PLAIN". */
    public Cluster(String... options) {
        this.options = List.of(options);
    }

    /** Starts the cluster and returns it. */
    public Cluster start() {
        if (isRunning()) {
            return this;
        }
        String program = Program.find();
        List<String> command = new ArrayList<>(List.of(program, "serve", "--attached", "--port=0"));
        command.addAll(options);
        try {
            process = new ProcessBuilder(command).start(); // it ends with its standard input: with this program at the latest
        } catch (IOException e) {
            throw new Refused(e.getMessage() + "; put lockstep on the PATH, or set $LOCKSTEP to its path");
        }
        try {
            String line = process.inputReader(StandardCharsets.UTF_8).readLine();
            if (line == null) {
                throw new Refused(new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8).strip());
            }
            notice = Json.read(line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return this;
    }

    private Map<String, String> notice() {
        if (notice == null) {
            throw new Refused("the cluster has not started: call start(), or use @RegisterExtension; "
                    + "only a static field has a cluster in @BeforeAll");
        }
        return notice;
    }

    /** Whether the cluster is running. */
    boolean isRunning() {
        return process != null && process.isAlive();
    }

    /** The value for bootstrap.servers. */
    public String brokers() {
        return notice().get("brokers");
    }

    /** The properties with which the Java client connects; with SASL, as the first user. */
    public Map<String, Object> clientConfig() {
        return clientConfig(notice().get("security.user"));
    }

    /** The properties with which the Java client connects as a SASL user. The map is the caller's. */
    public Map<String, Object> clientConfig(String user) {
        Map<String, Object> config = new HashMap<>();
        config.put("bootstrap.servers", brokers());
        config.put("security.protocol", notice().getOrDefault("security.protocol", "PLAINTEXT"));
        caFile().ifPresent(file -> {
            config.put("ssl.truststore.type", "PEM");
            config.put("ssl.truststore.location", file.toString());
        });
        if (user != null) {
            String password = password(user);
            String mechanism = notice().get("security.mechanism");
            String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
            config.put("sasl.mechanism", mechanism);
            config.put("sasl.jaas.config", "org.apache.kafka.common.security." + module
                    + " required username=" + jaasQuoted(user) + " password=" + jaasQuoted(password) + ";");
        }
        return config;
    }

    private static String jaasQuoted(String text) {
        String escaped = text.replace("\\", "\\\\").replace("\"", "\\\"");
        return '"' + escaped.replace("\n", "\\n").replace("\r", "\\r") + '"';
    }

    /** A PEM file with the CA to trust; empty without "--tls". */
    public Optional<Path> caFile() {
        return Optional.ofNullable(notice().get("security.caFile")).map(Path::of);
    }

    /** The password of a SASL user. The super user "admin" always exists. */
    public String password(String user) {
        String password = notice().get("security.passwords." + user);
        if (password == null) {
            throw new Refused("there is no user \"" + user + "\"");
        }
        return password;
    }

    /** The address of the control API. */
    public String control() {
        return notice().get("control");
    }

    /** Sends a request to the control API, which /openapi.json describes. The body is JSON or null. */
    public String ask(String method, String path, String body) {
        var publisher = body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(body);
        var request = HttpRequest.newBuilder(URI.create(control() + path)).method(method, publisher).build();
        try {
            var answer = http.send(request, BodyHandlers.ofString());
            if (answer.statusCode() != 200) {
                throw new Refused(Json.read(answer.body()).get("error"));
            }
            return answer.body();
        } catch (IOException e) {
            throw new Refused("the cluster at " + control() + " has ended: " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Refused("interrupted");
        }
    }

    /** Injects any fault of "lockstep faults", and returns the name of the affected host. */
    public String strike(String kind, String target, String peer, long size) {
        String fault = Json.object("kind", kind, "target", target, "peer", peer, "size", size);
        return Json.read(ask("POST", "/faults", fault)).getOrDefault("target", "");
    }

    /** Kills a broker's process. Its written data survives, and heal restarts it. */
    public String kill(String node) {
        return strike("kill", node, "", 0);
    }

    /** Cuts the machine's power: data that was not fsynced is lost. */
    public String losePower(String node) {
        return strike("power-loss", node, "", 1);
    }

    /** Pauses a broker's process until heal. */
    public String freeze(String node) {
        return strike("pause", node, "", 0);
    }

    /** Drops all messages between two hosts until heal. */
    public void cut(String a, String b) {
        strike("partition", a, b, 0);
    }

    /** Partitions a host from all others until heal. */
    public void isolate(String host) {
        strike("isolate", host, "", 0);
    }

    /**
     * Holds the requests and responses of a client id until heal. A final * matches any rest. Like
     * the other faults of clients and requests, it returns a label for heal and hits.
     */
    public String stallClient(String client) {
        return label(Json.object("kind", "stall-client", "client", client));
    }

    /** Closes the connections of a client id, and each new one, until heal. */
    public String cutClient(String client) {
        return label(Json.object("kind", "cut-client", "client", client));
    }

    /** Like stallClient, but at heal even the requests that the client gave up on arrive. */
    public String zombieClient(String client) {
        return label(Json.object("kind", "zombie-client", "client", client));
    }

    /** Responds with an error such as "NOT_ENOUGH_REPLICAS". */
    public String failRequests(Requests requests, String error) {
        return label(requests.fault("kind", "fail-request", "error", error));
    }

    /** Responds with an error after the broker has handled the requests. */
    public String failAppliedRequests(Requests requests, String error) {
        return label(requests.fault("kind", "fail-request", "error", error, "applied", true));
    }

    /** Makes requests reach the broker late, such as by "5s". */
    public String delayRequests(Requests requests, String delay) {
        return label(requests.fault("kind", "delay-request", "delay", delay));
    }

    /** Lets the broker apply requests, and closes the connection in place of the response. */
    public String loseResponses(Requests requests) {
        return label(requests.fault("kind", "lose-response"));
    }

    /** Only counts requests, for hits and awaitHits. */
    public String countRequests(Requests requests) {
        return label(requests.fault("kind", "count-requests"));
    }

    private String label(String fault) {
        return Json.read(ask("POST", "/faults", fault)).get("label");
    }

    /** How many requests a fault has hit, also after its end. */
    public int hits(String label) {
        String path = "/hits?of=" + URLEncoder.encode(label, StandardCharsets.UTF_8);
        return Integer.parseInt(Json.read(ask("GET", path, null)).get("hits"));
    }

    /** Waits until a fault has hit a number of requests. */
    public void awaitHits(String label, int count) {
        ask("POST", "/wait", Json.object("for", "hits", "fault", label, "count", count));
    }

    /** Ends the faults of a host, a client id or a label, or all faults if the argument is empty. */
    public void heal(String what) {
        ask("DELETE", "/faults?of=" + URLEncoder.encode(what, StandardCharsets.UTF_8), null);
    }

    /** Kills a broker and restarts it at once, at the same address. */
    public void restart(String node) {
        ask("POST", "/restart", Json.object("node", node));
    }

    /** Moves the leadership of a partition, such as "orders/0", to another broker. */
    public void moveLeader(String partition) {
        ask("POST", "/move-leader", Json.object("partition", partition));
    }

    /** Advances simulated time at once, such as by "30s". Timeouts expire. */
    public void advance(String duration) {
        ask("POST", "/time", Json.object("advance", duration));
    }

    /** Moves the wall clocks of all brokers, such as by "168h": records expire. */
    public void jump(String duration) {
        ask("POST", "/time", Json.object("jump", duration));
    }

    /** Waits until every broker is ready, every partition has a leader and every ISR is full. */
    public void awaitWell() {
        ask("POST", "/wait", Json.object("for", "well"));
    }

    /** Waits until a live broker leads a partition, or every partition of a topic. */
    public void awaitLeader(String of) {
        ask("POST", "/wait", Json.object("for", "leader", "partition", of));
    }

    /** Waits until a consumer group is stable with the given number of members. */
    public void awaitGroup(String group, int members) {
        ask("POST", "/wait", Json.object("for", "group", "group", group, "count", members));
    }

    /** Waits until a group has committed at least an offset in a partition such as "orders/0". */
    public void awaitCommit(String group, String partition, long offset) {
        ask("POST", "/wait",
                Json.object("for", "committed", "group", group, "partition", partition, "offset", offset));
    }

    /** The current state of the cluster, as JSON. */
    public String state() {
        return ask("GET", "/state", null);
    }

    /** The records that were acknowledged to clients, and those of them that are lost, as JSON. */
    public String records() {
        return ask("GET", "/records", null);
    }

    /** The run so far, which "lockstep replay" runs again. */
    public String recording() {
        return ask("GET", "/recording", null);
    }

    /** Saves the run so far after a failure, and names the file on standard error. */
    public void keepRecording() {
        try {
            if (notice().containsKey("underTest")) {
                ask("POST", "/failed", null); // lockstep test keeps it
                return;
            }
            String recording = recording();
            Path file = Files.writeString(Files.createTempFile("lockstep-", ".txt"), recording);
            System.err.println("see what happened in the cluster with: lockstep explain " + file
                    + " or lockstep replay " + file);
        } catch (IOException | Refused why) {
            System.err.println("there is no recording: " + why.getMessage());
        }
    }

    @Override
    public void close() {
        if (isRunning()) {
            ask("POST", "/stop", null);
            process.onExit().join();
        }
    }
}
