package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.List;

/**
 * Writes the loop that makes each allocation of a call fail in turn, each in a child with its own {@code nth}. The
 * recorded fail-nth cannot be used as it is: the reproducer has other VMAs, so the call makes a different number of
 * allocations.
 */
final class InjectionLoop {
    private static final int SPARE_ALLOCATIONS = 8;

    private InjectionLoop() {}

    /** @throws NoShortReproducer if several calls have an injected failure */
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
        // with_each_failure() returns 1 in each child, and 0 in the parent once all have passed. For a crash or a leak,
        // ParentCheck's code reports.
        boolean hasParentCheck = finding.failure().mismatch() == null;
        String afterAllChildren = hasParentCheck ? "\treturn 0;" : "\treturn report(1);";
        return List.of("if (!with_each_failure(" + lastFailNth + "))", afterAllChildren);
    }
}
