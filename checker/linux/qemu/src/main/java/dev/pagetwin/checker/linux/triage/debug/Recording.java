package dev.pagetwin.checker.linux.triage.debug;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.vm.Hooks;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The kernel's log and function entries during a program.
 *
 * @param stacks by call: for each entry of a traced function, the traced functions on the stack, outermost first. The
 *     stack of an entry that is not shown is empty.
 * @param changedFunctions the functions of this kernel that have changed instructions
 */
public record Recording(
        Program program,
        List<Hooks.Logged> log,
        Map<Integer, List<List<String>>> stacks,
        Set<String> changedFunctions) {
    private static final int LOG_LINES_PER_CALL = 1_000;
    private static final String INDENT = "      ";

    /** The call, counted from 1, at which a failure shows or is logged. A failure without a call, such as a leak, gives 1. */
    public int callOf(Failure failure) {
        int report = indexInLog(failure);
        int call = failure.call() == 0 && report < log.size() ? log.get(report).call() : failure.call();
        return Math.max(1, call);
    }

    /** Ends the log with the first line of the kernel's report, since a failure prints that report itself. */
    public Recording upTo(Failure failure) {
        return new Recording(
                program, log.stream().limit(indexInLog(failure) + 1).toList(), stacks, changedFunctions);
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

    /** The numbered calls, each followed by its log and its functions. With a {@code base}, the functions are compared. */
    public List<String> lines(@Nullable Recording base) {
        Recording other = base == null ? this : base;
        List<String> calls = KernelCex.listing(program);
        List<String> lines = new ArrayList<>();
        for (int call = 0; call < calls.size(); call++) {
            lines.add(calls.get(call));
            lines.addAll(logOf(call));
            lines.addAll(CallTree.of(stacksOf(call), other.stacksOf(call)).lines(INDENT));
        }
        if (truncated() || other.truncated()) {
            lines.add("The trace ends early, after " + Hooks.MAX_ENTRIES + " function entries.");
        } else if (base != null) {
            lines.addAll(Wrap.words("", conclusion(base)));
        }
        if (base != null && (program.uses(Arg.DELAY) || program.uses(Arg.FAIL_NTH))) {
            lines.add("The same delay or fail-nth may hit another point on the base.");
        }
        return lines;
    }

    private String conclusion(Recording base) {
        Set<String> changed = new HashSet<>(changedFunctions);
        changed.addAll(base.changedFunctions);
        boolean same = true;
        for (int call = 0; call <= program.calls().size(); call++) {
            String difference = CallTree.of(stacksOf(call), base.stacksOf(call)).firstDifference(changed);
            if (difference == null && reordered(stacksThrough(changed, call), base.stacksThrough(changed, call))) {
                difference = "changed code enters its functions in another order";
            }
            if (difference != null) {
                return "Base and patch diverge in call " + call + ": " + difference + ".";
            }
            same &= ownStacks(call).equals(base.ownStacks(call));
        }
        return same
                ? "Each call enters the same functions on base and patch."
                : "No conclusion: no difference begins in or below a changed function.";
    }

    private static boolean reordered(List<List<String>> patched, List<List<String>> base) {
        return !patched.equals(base)
                && patched.size() == base.size()
                && Set.copyOf(patched).equals(Set.copyOf(base));
    }

    private List<List<String>> stacksOf(int call) {
        return stacks.getOrDefault(call, List.of());
    }

    /** The stacks of the call's own thread, outside interrupts. */
    private List<List<String>> ownStacks(int call) {
        return stacksOf(call).stream()
                .filter(stack -> !stack.isEmpty() && !stack.contains(CallTree.ELSEWHERE))
                .toList();
    }

    private List<List<String>> stacksThrough(Set<String> functions, int call) {
        return ownStacks(call).stream()
                .filter(stack -> !Collections.disjoint(functions, stack))
                .toList();
    }

    private boolean truncated() {
        return stacks.values().stream().mapToInt(List::size).sum() >= Hooks.MAX_ENTRIES;
    }

    private List<String> logOf(int call) {
        List<String> lines = log.stream()
                .filter(logged -> logged.call() == call)
                .flatMap(logged -> logged.text().lines())
                .map(line -> INDENT + " | " + line)
                .toList();
        if (lines.size() <= LOG_LINES_PER_CALL) {
            return lines;
        }
        List<String> shown = new ArrayList<>(lines.subList(0, LOG_LINES_PER_CALL));
        shown.add(INDENT + " and " + Phrases.count(lines.size() - LOG_LINES_PER_CALL, "more line"));
        return shown;
    }
}
