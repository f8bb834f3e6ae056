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
    private static final int SIGNAL_EXIT_CODE_BASE = 128;

    private final PrintWriter err;
    private volatile boolean commandPollsStop;
    private volatile boolean requested;

    /** Acknowledges signals on {@code err}. */
    public Interrupt(PrintWriter err) {
        this.err = err;
    }

    /** Declares that the command polls the stop flag. */
    public void stopGracefullyOnSignal() {
        commandPollsStop = true;
    }

    @Override
    public boolean shouldStop() {
        return requested;
    }

    /** Asks the command to stop. */
    public void request() {
        requested = true;
    }

    /**
     * Installs the signal handlers. {@code sun.misc.Signal} is not a standard API, so it is reached by reflection, with
     * a proxy as its {@code SignalHandler}. Where the class is unavailable, a signal ends the program at once.
     */
    @SuppressWarnings({"nullness:argument", "nullness:return"}) // reflection gives and takes null where Java does
    public void installSignalHandlers() {
        try {
            Class<?> signalClass = Class.forName("sun.misc.Signal");
            Class<?> handlerClass = Class.forName("sun.misc.SignalHandler");
            Object ownHandler = Proxy.newProxyInstance(
                    Interrupt.class.getClassLoader(),
                    new Class<?>[] {handlerClass},
                    (proxy, method, arguments) -> switch (method.getName()) {
                        case "handle" -> {
                            onSignal((int) Objects.requireNonNull(
                                    signalClass.getMethod("getNumber").invoke(arguments[0])));
                            yield null;
                        }
                        case "equals" -> proxy == arguments[0];
                        case "hashCode" -> System.identityHashCode(proxy);
                        default -> "stops"; // toString()
                    });
            for (String name : SIGNALS) {
                signalClass
                        .getMethod("handle", signalClass, handlerClass)
                        .invoke(null, signalClass.getConstructor(String.class).newInstance(name), ownHandler);
            }
        } catch (ReflectiveOperationException e) {
            // Without a handler, a signal loses only the partial results, since files are written atomically.
        }
    }

    private synchronized void onSignal(int number) {
        if (requested) {
            System.exit(SIGNAL_EXIT_CODE_BASE + number);
        }
        if (!commandPollsStop) {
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
