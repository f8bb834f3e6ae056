package dev.pagetwin.checker.linux.debug;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.cex.KernelCex;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.vm.Hooks;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a kernel has logged and entered during a program.
 *
 * @param stacks by call: for each entry of a traced function, the traced functions on the stack, outermost first; none
 *     for an entry that is not shown
 */
public record Recording(Program program, List<Hooks.Logged> log, Map<Integer, List<List<String>>> stacks) {
    private static final int LINES_PER_CALL = 1_000;
    private static final String INDENT = "      ";

    /** The call, counted from 1, at which a failure shows or is logged. For one without a call, such as a leak, it is 1. */
    public int callOf(Failure failure) {
        int report = reportOf(failure);
        return Math.max(
                1, failure.call() == 0 && report < log.size() ? log.get(report).call() : failure.call());
    }

    /** Ends the log with the first line of the kernel's report, since a failure prints that itself. */
    public Recording upTo(Failure failure) {
        return new Recording(program, log.stream().limit(reportOf(failure) + 1).toList(), stacks);
    }

    private int reportOf(Failure failure) {
        return (int) log.stream()
                .takeWhile(line -> line.text().isBlank() || !failure.detail().startsWith(line.text()))
                .count();
    }

    /** The numbered calls, each followed by its log and its functions. Those are compared with a {@code base}, if there is one. */
    public List<String> lines(@Nullable Recording base) {
        Recording other = base == null ? this : base;
        List<String> calls = KernelCex.listing(program);
        List<String> lines = new ArrayList<>();
        List<String> differences = new ArrayList<>();
        for (int call = 0; call < calls.size(); call++) {
            CallTree tree =
                    CallTree.of(stacks.getOrDefault(call, List.of()), other.stacks.getOrDefault(call, List.of()));
            lines.add(calls.get(call));
            lines.addAll(logOf(call));
            lines.addAll(tree.lines(INDENT));
            tree.differences()
                    .map(("Base and patch diverge in call " + call + ": ")::concat)
                    .forEach(differences::add);
            if (!own(call).equals(other.own(call))) {
                differences.add(
                        "Base and patch diverge in call " + call + ": it enters its functions in another order");
            }
        }
        if (truncated() || other.truncated()) {
            lines.add("The trace ends early, after " + Hooks.MAX_ENTRIES + " function entries.");
        } else if (base != null) {
            lines.addAll(Wrap.words(
                    "",
                    differences.isEmpty()
                            ? "Each call enters the same functions on base and patch."
                            : differences.get(0) + "."));
        }
        if (base != null && Stream.of(Arg.DELAY, Arg.FAIL_NTH).anyMatch(program::uses)) {
            lines.add("The same delay or fail-nth may hit another point on the base.");
        }
        return lines;
    }

    private List<List<String>> own(int call) {
        return stacks.getOrDefault(call, List.of()).stream()
                .filter(stack -> !stack.isEmpty() && !stack.contains(CallTree.ELSEWHERE))
                .toList();
    }

    private boolean truncated() {
        return stacks.values().stream().mapToInt(List::size).sum() >= Hooks.MAX_ENTRIES;
    }

    private List<String> logOf(int call) {
        List<String> all = log.stream()
                .filter(line -> line.call() == call)
                .flatMap(line -> line.text().lines())
                .map(line -> INDENT + " | " + line)
                .toList();
        String rest = INDENT + " and " + Phrases.count(all.size() - LINES_PER_CALL, "more line");
        return all.size() <= LINES_PER_CALL
                ? all
                : Stream.concat(all.stream().limit(LINES_PER_CALL), Stream.of(rest))
                        .toList();
    }
}
