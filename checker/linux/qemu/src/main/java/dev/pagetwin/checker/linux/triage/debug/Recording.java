package dev.pagetwin.checker.linux.triage.debug;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.vm.Hooks;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;

/** What the kernel has logged during a program, by call. Calls count from 1, and call 0 is the setup. */
public record Recording(Program program, List<Hooks.Logged> log) {
    private static final int LOG_LINES_PER_CALL = 1_000;
    private static final String INDENT = "      ";

    /** For a failure that names no call, this is the call during which its report was logged, or else 1. */
    public int callOf(Failure failure) {
        int report = indexInLog(failure);
        boolean namesNoCall = failure.call() == 0;
        boolean isInLog = report < log.size();
        int call = namesNoCall && isInLog ? log.get(report).call() : failure.call();
        return Math.max(1, call);
    }

    /** Ends with the first line of the kernel's report. The failure's text has the rest. */
    public Recording upTo(Failure failure) {
        return new Recording(
                program, log.stream().limit(indexInLog(failure) + 1).toList());
    }

    private int indexInLog(Failure failure) {
        for (int i = 0; i < log.size(); i++) {
            String text = log.get(i).text();
            if (!text.isBlank() && failure.detail().startsWith(text)) {
                return i;
            }
        }
        return log.size();
    }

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
     * Formats one recording for each outcome of a test. Messages that all of them have come first, and are shown once.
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

    private List<String> messages() {
        List<String> messages = new ArrayList<>();
        for (int call = 0; call <= program.calls().size(); call++) {
            String name = call == 0 ? "setup" : program.calls().get(call - 1).toString();
            logOf(call, ": ").forEach(line -> messages.add("in " + name + line));
        }
        return messages;
    }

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
