package dev.pagetwin.checker.cli.serve;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;

/** Sends the responses of {@link StepServer}, with headers that forbid caching, framing and guessing the type. */
final class HttpResponses {
    static final String PLAIN_TEXT = "text/plain";
    static final String HTML = "text/html";

    private HttpResponses() {}

    static void send(HttpExchange exchange, int status, String type, String body) throws IOException {
        if (exchange.getRequestMethod().equals("HEAD")) {
            // The JDK's server logs a warning if the answer to HEAD has a length.
            sendHeaders(exchange, status, type, /* length= */ -1);
            return;
        }
        byte[] bytes = body.getBytes(UTF_8);
        sendHeaders(exchange, status, type, bytes.length);
        exchange.getResponseBody().write(bytes);
    }

    /** @param length in bytes, 0 if it is not known yet, or -1 for no body */
    static void sendHeaders(HttpExchange exchange, int status, String type, int length) throws IOException {
        Headers headers = exchange.getResponseHeaders();
        headers.set("Content-Type", type + "; charset=utf-8");
        headers.set("X-Content-Type-Options", "nosniff");
        headers.set("X-Frame-Options", "DENY");
        headers.set("Cache-Control", "no-store");
        exchange.sendResponseHeaders(status, length);
    }
}
