package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.stop.Stop;
import java.io.PrintWriter;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Objects;

/**
 * Handles Ctrl-C and similar signals. If the command polls {@link #shouldStop}, the first signal only asks it to stop,
 * so that it can report partial results. Any other signal exits at once.
 */
public final class Interrupt implements Stop {
    private static final List<String> SIGNALS = List.of("INT", "TERM", "HUP");

    /** As in a shell, the exit code after a second signal is 128 plus the signal's number. */
    private static final int SIGNAL_EXIT_CODE_BASE = 128;

    private final PrintWriter err;
    private volatile boolean commandPollsStop;
    private volatile boolean stopRequested;

    public Interrupt(PrintWriter err) {
        this.err = err;
    }

    public void stopGracefullyOnSignal() {
        commandPollsStop = true;
    }

    @Override
    public boolean shouldStop() {
        return stopRequested;
    }

    public void request() {
        stopRequested = true;
    }

    /**
     * Calls {@code Signal.handle} by reflection, since {@code sun.misc.Signal} is not a standard API. Without that
     * class, a signal ends the program at once.
     */
    @SuppressWarnings({"nullness:argument", "nullness:return"}) // null is a static call's receiver, and a void result
    public void installSignalHandlers() {
        try {
            Class<?> signalClass = Class.forName("sun.misc.Signal");
            Class<?> handlerClass = Class.forName("sun.misc.SignalHandler");
            Object ownHandler = Proxy.newProxyInstance(
                    Interrupt.class.getClassLoader(),
                    new Class<?>[] {handlerClass},
                    (proxy, method, arguments) -> switch (method.getName()) {
                        case "handle" -> {
                            Object number = signalClass.getMethod("getNumber").invoke(arguments[0]);
                            onSignal((int) Objects.requireNonNull(number));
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
        } catch (ReflectiveOperationException _) {
            // Without handlers a signal loses partial results, but corrupts no file: writes are atomic.
        }
    }

    private synchronized void onSignal(int number) {
        if (stopRequested) {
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
