package dev.pagetwin.checker.linux.guest.vm;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Collects the console from QEMU's stderr in a background thread, in one piece for each request. */
final class Console {
    /** Characters for one request, so that a kernel that prints without end cannot fill the heap. */
    private static final int MAX_PIECE = 1 << 20;

    private final BlockingQueue<String> pieces = new LinkedBlockingQueue<>();

    private Console() {}

    static Console of(InputStream stream) {
        Console console = new Console();
        Thread reader = new Thread(() -> console.drain(stream), "guest console");
        reader.setDaemon(true);
        reader.start();
        return console;
    }

    private void drain(InputStream stream) {
        StringBuilder piece = new StringBuilder();
        try (stream) {
            for (int c = stream.read(); c >= 0; c = stream.read()) {
                if (c == Protocol.END_OF_CONSOLE) {
                    pieces.add(piece.toString());
                    piece.setLength(0);
                } else if (c != '\r' && piece.length() < MAX_PIECE) {
                    boolean printable = c == '\n' || c == '\t' || (c >= ' ' && c <= '~');
                    piece.append(printable ? (char) c : '?');
                }
            }
        } catch (IOException _) {
            piece.append('\n');
        }
        // One piece for the request in progress, and one for a request that finds QEMU gone.
        pieces.addAll(List.of(piece.toString(), ""));
    }

    String awaitOutputOfRequest() {
        try {
            return pieces.take();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new GuestException("interrupted");
        }
    }
}
