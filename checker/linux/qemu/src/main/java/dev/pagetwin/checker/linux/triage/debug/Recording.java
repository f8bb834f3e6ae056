package dev.pagetwin.checker.linux.triage.debug;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.vm.Hooks;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;

/**
 * The messages that the kernel has logged during a test program, each with the call that printed it. Calls count from
 * 1. Call 0 is the setup, which applies the program's settings. A {@link Recorder} makes the recording.
 */
public record Recording(Program program, List<Hooks.Logged> log) {
    private static final int LOG_LINES_PER_CALL = 1_000;
    private static final String INDENT = "      ";

    /**
     * The number of the call at which a failure shows, from 1. For a failure that names no call, this is the call
     * during which its report was logged, or else 1.
     */
    public int callOf(Failure failure) {
        int report = indexInLog(failure);
        boolean namesNoCall = failure.call() == 0;
        boolean isInLog = report < log.size();
        int call = namesNoCall && isInLog ? log.get(report).call() : failure.call();
        return Math.max(1, call);
    }

    /** Returns this log up to the first line of the kernel's report of a failure. The failure's text has the rest. */
    public Recording upTo(Failure failure) {
        return new Recording(
                program, log.stream().limit(indexInLog(failure) + 1).toList());
    }

    /** The index at which the kernel's report of a failure starts, or else the size of the log. */
    private int indexInLog(Failure failure) {
        for (int i = 0; i < log.size(); i++) {
            String text = log.get(i).text();
            if (!text.isBlank() && failure.detail().startsWith(text)) {
                return i;
            }
        }
        return log.size();
    }

    /** The numbered calls, each followed by its log. */
    public List<String> lines() {
        List<String> calls = KernelCex.listing(program);
        List<String> lines = new ArrayList<>();
        for (int call = 0; call < calls.size(); call++) {
            lines.add(calls.get(call));
            logOf(call, " | ").forEach(line -> lines.add(INDENT + line));
        }
        return lines;
    }

    /**
     * Formats the logs of a test whose runs have had different outcomes, as a race may. There is one recording for each
     * outcome. Messages that all recordings have come first, and are shown once. The rest follow by outcome.
     */
    public static List<String> messagesOf(List<Recording> outcomes) {
        List<List<String>> logs = outcomes.stream().map(Recording::messages).toList();
        List<String> lines = new ArrayList<>();
        // A copy, since the loop removes the common messages from the logs.
        List<String> firstLog = logs.isEmpty() ? List.of() : List.copyOf(logs.get(0));
        for (String message : firstLog) {
            if (logs.stream().allMatch(log -> log.contains(message))) {
                logs.forEach(log -> log.remove(message));
                lines.add("  kernel log, " + message);
            }
        }
        for (int i = 0; i < logs.size(); i++) {
            for (String message : logs.get(i)) {
                lines.add("  kernel log with outcome " + (i + 1) + " of " + logs.size() + ", " + message);
            }
        }
        return lines;
    }

    /** Each line of the log, prefixed with the call that has printed it. */
    private List<String> messages() {
        List<String> messages = new ArrayList<>();
        for (int call = 0; call <= program.calls().size(); call++) {
            String name = call == 0 ? "setup" : program.calls().get(call - 1).toString();
            logOf(call, ": ").forEach(line -> messages.add("in " + name + line));
        }
        return messages;
    }

    /** The lines that one call has logged, up to a limit. Call 0 is the setup. */
    private List<String> logOf(int call, String prefix) {
        List<String> lines = log.stream()
                .filter(logged -> logged.call() == call)
                .flatMap(logged -> logged.text().lines())
                .map(line -> prefix + line)
                .toList();
        if (lines.size() <= LOG_LINES_PER_CALL) {
            return lines;
        }
        List<String> shown = new ArrayList<>(lines.subList(0, LOG_LINES_PER_CALL));
        shown.add(" and " + Phrases.count(lines.size() - LOG_LINES_PER_CALL, "more line"));
        return shown;
    }
}
