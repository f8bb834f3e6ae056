package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.stop.Stop;
import java.io.PrintWriter;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Objects;

/**
 * Handles Ctrl-C and similar signals. A long-running command can declare that it polls {@link #shouldStop}. The first
 * signal then only asks it to stop, so that it can report its partial results. A second signal exits at once. For any
 * other command, the first signal exits at once.
 */
public final class Interrupt implements Stop {
    private static final List<String> SIGNALS = List.of("INT", "TERM", "HUP");

    /** As in a shell, the exit code after a second signal is 128 plus the signal's number. */
    private static final int SIGNAL_EXIT_CODE_BASE = 128;

    private final PrintWriter err;
    private volatile boolean commandPollsStop;
    private volatile boolean stopRequested;

    /** @param err gets a message when a signal arrives */
    public Interrupt(PrintWriter err) {
        this.err = err;
    }

    /** Declares that the command polls {@link #shouldStop}. */
    public void stopGracefullyOnSignal() {
        commandPollsStop = true;
    }

    @Override
    public boolean shouldStop() {
        return stopRequested;
    }

    /** Asks the command to stop. */
    public void request() {
        stopRequested = true;
    }

    /**
     * Installs the signal handlers. For each signal, this does the equivalent of
     * {@code Signal.handle(new Signal(name), signal -> onSignal(signal.getNumber()))}.
     *
     * <p>{@code sun.misc.Signal} is not a standard API, so it is reached by reflection, and a dynamic proxy takes the
     * place of the lambda. If the class is unavailable, a signal ends the program at once.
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
            // Carry on without handlers. A signal then loses the partial results, but it cannot corrupt a report or a
            // counterexample, since those are written atomically.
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
