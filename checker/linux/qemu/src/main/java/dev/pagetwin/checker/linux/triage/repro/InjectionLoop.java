package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.List;

/**
 * Writes the C loop with which a {@link ShortReproducer} makes each allocation of a call fail in turn. The loop is
 * needed if a call has the argument fail-nth, which makes its n-th allocation fail.
 *
 * <p>The recorded value of fail-nth cannot be used as it is. The reproducer has other VMAs than the recorded run,
 * so the same call makes a different number of allocations. So the reproducer tries each value from 1 to a little
 * over twice the recorded value. It forks one child for each value, and only the children go on to make the calls.
 * A child has its value in the C variable {@code nth}.
 */
final class InjectionLoop {
    /** How many values are tried beyond twice the recorded value. */
    private static final int SPARE_ALLOCATIONS = 8;

    private InjectionLoop() {}

    /**
     * Returns the statements of the loop; empty if no call has an injected failure.
     *
     * @throws NoShortReproducer if several calls have an injected failure
     */
    static List<String> statements(Finding finding) throws NoShortReproducer {
        List<Call> injected = finding.program().calls().stream()
                .filter(call -> call.has(Arg.FAIL_NTH))
                .toList();
        if (injected.isEmpty()) {
            return List.of();
        }
        if (injected.size() > 1) {
            throw new NoShortReproducer("it needs injected failures in several calls");
        }
        int lastFailNth = 2 * injected.get(0).get(Arg.FAIL_NTH) + SPARE_ALLOCATIONS;
        // with_each_failure() returns 1 in each child, and 0 in the parent once all children have passed. The parent
        // then reports a pass with report(1). For a crash or a leak, it leaves the report to the code from ParentCheck.
        boolean hasParentCheck = finding.failure().mismatch() == null;
        String afterAllChildren = hasParentCheck ? "\treturn 0;" : "\treturn report(1);";
        return List.of("if (!with_each_failure(" + lastFailNth + "))", afterAllChildren);
    }
}
