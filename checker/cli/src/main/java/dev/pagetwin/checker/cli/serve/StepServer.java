package dev.pagetwin.checker.cli.serve;

import static dev.pagetwin.checker.cli.serve.HttpResponses.PLAIN_TEXT;
import static dev.pagetwin.checker.cli.serve.HttpResponses.send;
import static java.net.HttpURLConnection.HTTP_BAD_METHOD;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Stop;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The HTTP server of {@code show --serve}, with which the user runs the model of the kernel in a browser, one operation
 * at a time. This class listens, and checks that a request is permitted. {@link StepEndpoints} answers the requests.
 *
 * <p>The server listens only on the loopback interface, and has two more protections:
 * <ul>
 *   <li>Every path starts with a random token, which other users of this machine do not know.
 *   <li>The {@code Host} header must name this machine, which defeats DNS rebinding by a web site.
 * </ul>
 */
public final class StepServer implements AutoCloseable {
    private static final int THREADS = 4;
    private static final int TOKEN_BYTES = 16;
    private static final int ANY_FREE_PORT = 0;

    /** Matches this machine with any port, since the user may reach the server through a port that ssh forwards. */
    private static final String LOCAL_HOST = "(127\\.0\\.0\\.1|localhost)(:\\d+)?";

    private final StepEndpoints endpoints;
    private final HttpServer server;
    /** The start of every valid path: the token between two slashes. */
    private final String tokenPath;

    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);

    private StepServer(StepEndpoints endpoints, HttpServer server) {
        byte[] token = new byte[TOKEN_BYTES];
        new SecureRandom().nextBytes(token);
        this.endpoints = endpoints;
        this.server = server;
        this.tokenPath = "/" + HexFormat.of().formatHex(token) + "/";
    }

    /**
     * Listens on a free port.
     *
     * @throws BadInput if no port can be opened
     */
    public static StepServer start(ServedModel model, DesignVersions versions) {
        // Without nodelay, each response waits 40 ms for a TCP ACK.
        // Without maxReqTime, a client that never completes its request holds a thread for ever.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        System.setProperty("sun.net.httpserver.maxReqTime", "60");
        try {
            HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", ANY_FREE_PORT), /* backlog= */ 0);
            StepServer started = new StepServer(new StepEndpoints(model, versions), server);
            server.createContext("/", started::handle);
            server.setExecutor(started.threads);
            server.start();
            return started;
        } catch (IOException e) {
            throw new BadInput("--serve: cannot listen on 127.0.0.1, " + Output.reason(e));
        }
    }

    /** The address of the first page, with the token. */
    public String address() {
        return "http://" + server.getAddress().getHostString() + ":"
                + server.getAddress().getPort() + tokenPath;
    }

    /** Blocks until the user interrupts the command. The server's own threads answer requests meanwhile. */
    public void serveUntil(Stop stop) {
        while (!stop.shouldStop()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
        }
    }

    @Override
    public void close() {
        server.stop(/* delay= */ 0);
        threads.shutdownNow();
    }

    /** Refuses a request with the wrong host, token or method, and answers any other. */
    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String path = String.valueOf(exchange.getRequestURI().getRawPath());
            // If the request has several Host headers, or none, the joined text does not match and the request is
            // refused.
            String host = String.join(",", exchange.getRequestHeaders().getOrDefault("Host", List.of()));
            if (!host.matches(LOCAL_HOST)) {
                send(exchange, HTTP_FORBIDDEN, PLAIN_TEXT, "this server answers only as 127.0.0.1 or localhost");
            } else if (!startsWithToken(path)) {
                send(
                        exchange,
                        HTTP_FORBIDDEN,
                        PLAIN_TEXT,
                        "the token is missing or wrong; open the address that pagetwin has printed");
            } else if (!exchange.getRequestMethod().equals("GET")) {
                send(exchange, HTTP_BAD_METHOD, PLAIN_TEXT, "this server answers only GET");
            } else {
                endpoints.answerOrExplain(exchange, path.substring(tokenPath.length()));
            }
        }
    }

    /** Compares in constant time, so that the timing does not reveal the token. */
    private boolean startsWithToken(String path) {
        byte[] start = Arrays.copyOf(path.getBytes(UTF_8), tokenPath.length());
        return MessageDigest.isEqual(tokenPath.getBytes(UTF_8), start);
    }
}
