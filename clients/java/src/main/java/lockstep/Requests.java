package lockstep;

import java.util.stream.Stream;

/**
 * Selects the next requests of an API: {@code Requests.of("Produce").from("biller-1").times(2)}.
 *
 * @param api such as "Produce"
 * @param client a client id, where a final * matches any rest; empty: all
 * @param topic a topic that the request names; empty: any
 * @param count 0: one, or all for {@link Cluster#countRequests}; -1: all until heal
 */
public record Requests(String api, String client, String topic, int count) {
    /** The next request of an API, from any client. */
    public static Requests of(String api) {
        return new Requests(api, "", "", 0);
    }

    /** Only the requests of a client id. */
    public Requests from(String client) {
        return new Requests(api, client, topic, count);
    }

    /** Only the requests that name a topic. */
    public Requests to(String topic) {
        return new Requests(api, client, topic, count);
    }

    /** The next count requests; -1: all until heal. */
    public Requests times(int count) {
        return new Requests(api, client, topic, count);
    }

    /** The JSON of a fault of these requests, with further names and values. */
    String fault(Object... fields) {
        Stream<Object> own = Stream.of("api", api, "client", client, "topic", topic, "count", count);
        return Json.object(Stream.concat(Stream.of(fields), own).toArray());
    }
}
