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
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A simulated Kafka cluster of several brokers. It starts in milliseconds, and a test decides what
 * breaks. It runs the program lockstep: the one that the environment variable LOCKSTEP names, or the
 * one on the PATH.
 *
 * <p>Nodes are named n1, n2 and so on, or by their role: "controller", "leader:orders/0".
 */
public class Cluster implements AutoCloseable {
    /** The host of all clients, for {@link #cut} and {@link #isolate}. */
    public static final String CLIENTS = "clients";

    /** An operation failed; the message gives the cause. */
    public static class Refused extends RuntimeException {
        Refused(String why) {
            super(why);
        }
    }

    private final List<String> options;
    private final HttpClient http = HttpClient.newHttpClient();
    private Process process;
    private String brokers;
    private String control;

    /** Options are flags of "lockstep serve", such as "--brokers=3" and "--topic=orders:2". */
    public Cluster(String... options) {
        this.options = List.of(options);
    }

    /** Starts the cluster and returns it. */
    public Cluster start() {
        String program = System.getenv().getOrDefault("LOCKSTEP", "lockstep");
        List<String> command = new ArrayList<>(List.of(program, "serve", "--attached", "--port=0"));
        command.addAll(options);
        try {
            process = new ProcessBuilder(command).start(); // it ends with its standard input: with this program at the latest
        } catch (IOException e) {
            throw new Refused(e.getMessage() + "; put lockstep on the PATH, or set $LOCKSTEP to its path");
        }
        try {
            String notice = process.inputReader().readLine();
            if (notice == null) {
                throw new Refused(new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8).strip());
            }
            brokers = field(notice, "brokers");
            control = field(notice, "control");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return this;
    }

    /** What a JSON object without escapes has under a name. */
    private static String field(String json, String name) {
        var found = Pattern.compile("\"" + name + "\":\\s*\"([^\"]*)\"").matcher(json);
        return found.find() ? found.group(1) : "";
    }

    /** The text of an answer such as {"error":"no host \"n7\""}. */
    private static String reason(String json) {
        var found = Pattern.compile("\"error\":\\s*\"((?:[^\"\\\\]|\\\\.)*)\"").matcher(json);
        return found.find() ? found.group(1).replaceAll("\\\\([\"\\\\])", "$1") : json.strip();
    }

    /** Whether the cluster is running. */
    boolean isRunning() {
        return process != null && process.isAlive();
    }

    /** The value for bootstrap.servers. */
    public String brokers() {
        return brokers;
    }

    /** Sends a request to the control API, which /openapi.json describes. The body is JSON or null. */
    public String ask(String method, String path, String body) {
        var publisher = body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(body);
        var request = HttpRequest.newBuilder(URI.create(control + path)).method(method, publisher).build();
        try {
            var answer = http.send(request, BodyHandlers.ofString());
            if (answer.statusCode() != 200) {
                throw new Refused(reason(answer.body()));
            }
            return answer.body();
        } catch (IOException e) {
            throw new Refused("the cluster at " + control + " has ended: " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Refused("interrupted");
        }
    }

    /** Injects any fault of "lockstep faults", and returns the name of the affected host. */
    public String strike(String kind, String target, String peer, long size) {
        String fault = "{\"kind\":\"%s\",\"target\":\"%s\",\"peer\":\"%s\",\"size\":%d}";
        return field(ask("POST", "/faults", fault.formatted(kind, target, peer, size)), "target");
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

    /** Ends the faults that affect a host, or all faults if the argument is empty. */
    public void heal(String what) {
        ask("DELETE", "/faults?of=" + URLEncoder.encode(what, StandardCharsets.UTF_8), null);
    }

    /** Kills a broker and restarts it at once, at the same address. */
    public void restart(String node) {
        ask("POST", "/restart", "{\"node\":\"%s\"}".formatted(node));
    }

    /** Moves the leadership of a partition, such as "orders/0", to another broker. */
    public void moveLeader(String partition) {
        ask("POST", "/move-leader", "{\"partition\":\"%s\"}".formatted(partition));
    }

    /** Advances simulated time at once, such as by "30s". Timeouts expire. */
    public void advance(String duration) {
        ask("POST", "/time", "{\"advance\":\"%s\"}".formatted(duration));
    }

    /** Moves the wall clocks of all brokers, such as by "168h": records expire. */
    public void jump(String duration) {
        ask("POST", "/time", "{\"jump\":\"%s\"}".formatted(duration));
    }

    /** Waits until every broker is ready, every partition has a leader and every ISR is full. */
    public void awaitWell() {
        ask("POST", "/wait", "{\"for\":\"well\"}");
    }

    /** Waits until a live broker leads a partition, or every partition of a topic. */
    public void awaitLeader(String of) {
        ask("POST", "/wait", "{\"for\":\"leader\",\"partition\":\"%s\"}".formatted(of));
    }

    /** Waits until a consumer group is stable with the given number of members. */
    public void awaitGroup(String group, int members) {
        ask("POST", "/wait", "{\"for\":\"group\",\"group\":\"%s\",\"count\":%d}".formatted(group, members));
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

    @Override
    public void close() {
        if (isRunning()) {
            ask("POST", "/stop", null);
            process.onExit().join();
        }
    }
}
