package dev.pagetwin.checker.cli.serve;

import static java.net.HttpURLConnection.HTTP_BAD_METHOD;
import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_SEE_OTHER;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.script.steps.StepFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The HTTP server of {@code show --serve}, with which the user runs the model of the kernel in a browser, one operation
 * (a <em>step</em>) at a time. The server keeps no state. The URL of each request has all steps so far
 * ({@link StepQuery}), and the server replays them on a newly booted model. The result is a {@link ChosenRun}.
 * {@link #answer} lists the endpoints.
 *
 * <p>The user can select a page of memory, whose name the URL holds in {@code query.page()}. The steps that are offered
 * and searched are those near the selected page ({@link Surroundings}).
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
    private static final String PLAIN_TEXT = "text/plain";
    private static final String HTML = "text/html";

    /** Matches this machine with any port, since the user may reach the server through a port that ssh forwards. */
    private static final String LOCAL_HOST = "(127\\.0\\.0\\.1|localhost)(:\\d+)?";

    /** How long a new search waits for the previous search to end. A cancelled search needs a moment to notice. */
    private static final int SECONDS_TO_CANCEL = 3;

    /**
     * What the command line has opened: the design (the implementation under test), the size of the machine, and any
     * first steps.
     */
    private final Opening opening;

    private final HttpServer server;
    /** The start of every valid path: the token between two slashes. */
    private final String tokenPath;

    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    /** Allows only one {@link #search} for a failure at a time. */
    private final Semaphore searchPermit = new Semaphore(1);

    private StepServer(Opening opening, HttpServer server) {
        byte[] token = new byte[TOKEN_BYTES];
        new SecureRandom().nextBytes(token);
        this.opening = opening;
        this.server = server;
        this.tokenPath = "/" + HexFormat.of().formatHex(token) + "/";
    }

    /**
     * Listens on a free port.
     *
     * @throws BadInput if no port can be opened
     */
    public static StepServer start(Opening opening) {
        // Without nodelay, each response waits 40 ms for a TCP ACK.
        // Without maxReqTime, a client that never completes its request holds a thread for ever.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        System.setProperty("sun.net.httpserver.maxReqTime", "60");
        try {
            HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", ANY_FREE_PORT), /* backlog= */ 0);
            StepServer started = new StepServer(opening, server);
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
            // A request with several Host headers, or with none, gives a text that does not match.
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
                answerOrExplain(exchange, path.substring(tokenPath.length()));
            }
        }
    }

    /** Compares in constant time, so that the timing does not reveal the token. */
    private boolean startsWithToken(String path) {
        byte[] start = Arrays.copyOf(path.getBytes(UTF_8), tokenPath.length());
        return MessageDigest.isEqual(tokenPath.getBytes(UTF_8), start);
    }

    /** Answers a request, or sends the error that prevents it as plain text. */
    private void answerOrExplain(HttpExchange exchange, String endpoint) throws IOException {
        try {
            answer(exchange, endpoint, StepQuery.parse(exchange.getRequestURI().getRawQuery()));
        } catch (RuntimeException | LinkageError | VirtualMachineError e) {
            send(exchange, isUsersError(e) ? HTTP_BAD_REQUEST : HTTP_INTERNAL_ERROR, PLAIN_TEXT, errorLine(e));
        }
    }

    /** Whether the request is invalid or asks for something unsupported. Any other error is a bug in pagetwin. */
    private static boolean isUsersError(Throwable e) {
        return e instanceof BadInput || e instanceof Unsupported;
    }

    private static String errorLine(Throwable e) {
        return Output.oneLine(isUsersError(e) ? String.valueOf(e.getMessage()) : "internal error of pagetwin, " + e);
    }

    /**
     * Serves one endpoint:
     *
     * <ul>
     *   <li>the empty name is the main web page;
     *   <li>{@code next} is the HTML fragment with the possible next steps;
     *   <li>{@code take} adds what the user has typed or clicked ({@code query.line()}) to the run, and redirects to
     *       the URL of the longer run;
     *   <li>{@code search} looks for further steps that make the run fail;
     *   <li>{@code download} is the run as a file.
     * </ul>
     */
    private void answer(HttpExchange exchange, String endpoint, StepQuery query) throws IOException {
        switch (endpoint) {
            case "" -> sendPage(exchange, query);
            case "next" -> {
                ChosenRun run = replay(query);
                send(exchange, HTTP_OK, HTML, ServedPages.next(run, Surroundings.of(run, query.page()), query));
            }
            case "take" -> {
                ChosenRun run = replay(query);
                run.choose(query.line(), query.page());
                exchange.getResponseHeaders().set("Location", query.addressOf(run));
                send(exchange, HTTP_SEE_OTHER, PLAIN_TEXT, "taken");
            }
            case "search" -> search(exchange, query);
            case "download" -> download(exchange, replay(query));
            case "controls.js" ->
                send(exchange, HTTP_OK, "text/javascript", Resource.text(StepServer.class, "controls.js"));
            case "controls.css" -> send(exchange, HTTP_OK, "text/css", Resource.text(StepServer.class, "controls.css"));
            default ->
                send(
                        exchange,
                        HTTP_NOT_FOUND,
                        PLAIN_TEXT,
                        "there is no such page; open the address that pagetwin has printed");
        }
    }

    /** Boots a new machine, and runs the steps of the URL on it. */
    private ChosenRun replay(StepQuery query) {
        return query.replayOn(query.boot(opening));
    }

    /** Sends the main page. If the URL has an invalid step, the page shows the error and the steps before it. */
    private void sendPage(HttpExchange exchange, StepQuery query) throws IOException {
        ChosenRun run = query.boot(opening);
        String error = "";
        try {
            query.replayOn(run);
            // The result is not needed. The call throws if the URL selects a page of memory that does not exist.
            Surroundings.of(run, query.page());
        } catch (BadInput e) {
            error = errorLine(e);
        }
        send(exchange, HTTP_OK, HTML, ServedPages.page(run, error));
    }

    /**
     * Sends the run as a file: a counterexample if the run has failed, and otherwise a step file, which just lists the
     * steps.
     */
    private static void download(HttpExchange exchange, ChosenRun run) throws IOException {
        String fileName;
        String text;
        if (run.hasFailed()) {
            Counterexample counterexample = run.counterexample();
            fileName = counterexample.id() + Counterexamples.EXTENSION;
            text = Counterexamples.print(counterexample);
        } else {
            fileName = "by-hand" + StepFile.EXTENSION;
            text = run.stepFile();
        }
        exchange.getResponseHeaders().set("Content-Disposition", "attachment; filename=" + fileName);
        send(exchange, HTTP_OK, PLAIN_TEXT, text);
    }

    /**
     * Searches for a few further steps after which the design differs from the specification. Streams the search's
     * reports as lines that begin with {@code progress}, {@code found}, {@code result} or {@code error}. The browser
     * cancels by closing the connection: the next write then fails, {@code checkError} returns true, and the search
     * stops.
     */
    private void search(HttpExchange exchange, StepQuery query) throws IOException {
        ChosenRun run = replay(query);
        Surroundings near = Surroundings.of(run, query.page());
        if (!acquireSearchPermit()) {
            send(exchange, HTTP_UNAVAILABLE, PLAIN_TEXT, "another search is running; cancel it first");
            return;
        }
        PrintWriter lines = new PrintWriter(exchange.getResponseBody(), /* autoFlush= */ true, UTF_8);
        try {
            sendHeaders(exchange, HTTP_OK, PLAIN_TEXT, /* length= */ 0);
            NearestFailure nearest = NearestFailure.search(
                    run,
                    near,
                    /* budget= */ NearestFailure.MOST_ENTRIES,
                    text -> lines.println("progress " + text),
                    /* stop= */ lines::checkError);
            // Null if the search has found no failure.
            ChosenRun failingRun = nearest.failed();
            if (failingRun != null) {
                lines.println("found " + query.addressOf(failingRun));
            }
            lines.println("result " + nearest.message());
        } catch (RuntimeException | LinkageError | VirtualMachineError e) {
            // The status has been sent already, so report the error in the stream.
            lines.println("error " + errorLine(e));
        } finally {
            searchPermit.release();
        }
    }

    private boolean acquireSearchPermit() {
        try {
            return searchPermit.tryAcquire(SECONDS_TO_CANCEL, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private static void send(HttpExchange exchange, int status, String type, String body) throws IOException {
        byte[] bytes = body.getBytes(UTF_8);
        sendHeaders(exchange, status, type, bytes.length);
        exchange.getResponseBody().write(bytes);
    }

    /** @param length in bytes, or 0 if it is not known yet */
    private static void sendHeaders(HttpExchange exchange, int status, String type, int length) throws IOException {
        Headers headers = exchange.getResponseHeaders();
        headers.set("Content-Type", type + "; charset=utf-8");
        headers.set("X-Content-Type-Options", "nosniff");
        headers.set("X-Frame-Options", "DENY");
        headers.set("Cache-Control", "no-store");
        exchange.sendResponseHeaders(status, length);
    }
}
