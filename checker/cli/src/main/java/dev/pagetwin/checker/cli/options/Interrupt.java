package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.stop.Stop;
import java.io.PrintWriter;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Objects;

/**
 * Signal handling. The first signal asks the command to stop with partial results; the second exits at once. A command
 * that does not poll exits on the first.
 */
public final class Interrupt implements Stop {
    private static final List<String> SIGNALS = List.of("INT", "TERM", "HUP");

    /** A program that a signal ends exits with this plus the signal's number, as in a shell. */
    private static final int BY_SIGNAL = 128;

    private final PrintWriter err;
    private volatile boolean polled;
    private volatile boolean requested;

    /** Acknowledges signals on {@code err}. */
    public Interrupt(PrintWriter err) {
        this.err = err;
    }

    /** Declares that the command polls the stop flag. */
    public void pollsStop() {
        polled = true;
    }

    @Override
    public boolean requested() {
        return requested;
    }

    /** Asks the command to stop. */
    public void request() {
        requested = true;
    }

    /** Installs the handlers through sun.misc.Signal. Where that is unavailable, a signal exits at once. */
    @SuppressWarnings({"nullness:argument", "nullness:return"}) // reflection gives and takes null where Java does
    public void listen() {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object own = Proxy.newProxyInstance(
                    Interrupt.class.getClassLoader(),
                    new Class<?>[] {handler},
                    (proxy, method, arguments) -> switch (method.getName()) {
                        case "handle" -> {
                            onSignal((int) Objects.requireNonNull(
                                    signal.getMethod("getNumber").invoke(arguments[0])));
                            yield null;
                        }
                        case "equals" -> proxy == arguments[0];
                        case "hashCode" -> System.identityHashCode(proxy);
                        default -> "stops";
                    });
            for (String name : SIGNALS) {
                signal.getMethod("handle", signal, handler)
                        .invoke(null, signal.getConstructor(String.class).newInstance(name), own);
            }
        } catch (ReflectiveOperationException e) {
            // Without a handler, a signal loses only the partial results, since files are written atomically.
        }
    }

    private synchronized void onSignal(int number) {
        if (requested) {
            System.exit(BY_SIGNAL + number);
        }
        if (!polled) {
            announce("interrupted");
            System.exit(ExitCode.INCONCLUSIVE);
        }
        request();
        announce("interrupted, stopping; repeat to exit at once");
    }

    private void announce(String message) {
        err.println("pagetwin: " + message);
        err.flush();
    }
}
