package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.memory.CallTimer;
import dev.pagetwin.checker.memory.Chain;
import dev.pagetwin.checker.memory.JavaStatements;
import dev.pagetwin.checker.memory.MemoryJudge;
import dev.pagetwin.checker.memory.MemoryMismatch;
import dev.pagetwin.checker.memory.MemoryMismatch.Evidence;
import dev.pagetwin.checker.memory.MemoryTally;
import dev.pagetwin.spec.memory.Memory;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import net.jqwik.api.lifecycle.Lifespan;
import net.jqwik.api.lifecycle.Store;
import org.checkerframework.checker.nullness.qual.Nullable;

/** What the chains of one property share, and the text of its verdict. */
final class MemoryRun {
    /** A hang cannot be shrunk, and may follow thousands of calls. */
    private static final int STATEMENTS_OF_A_HANG = 20;

    final MemoryTally tally = new MemoryTally();
    final CallTimer timer = new CallTimer();

    /** The shortest failure so far, in case a later candidate hangs. */
    volatile @Nullable MemoryMismatch shortest;

    private final Set<String> untestedInDesign = new TreeSet<>();
    private volatile boolean hasLeakRule;

    static MemoryRun current() {
        return Store.getOrCreate(MemoryRun.class, Lifespan.PROPERTY, MemoryRun::new)
                .get();
    }

    void judge(Supplier<Memory> boot, Chain chain) {
        Supplier<Memory> withLeakRule = () -> {
            Memory memory = boot.get();
            hasLeakRule = DesignInManager.addLeakRule(memory, untestedInDesign::add);
            return memory;
        };
        MemoryJudge.run(withLeakRule, chain, tally, timer);
    }

    String describeChains() {
        return String.join(System.lineSeparator() + "  ", tally.describe(List.copyOf(untestedInDesign)));
    }

    /** @param cause has the stack that leads to the bug, if one is known */
    AssertionError errorOf(MemoryMismatch failure, List<String> remarks, @Nullable Throwable cause) {
        List<String> statements = JavaStatements.of(failure);
        List<String> lines = new ArrayList<>();
        if (failure.evidence() instanceof Evidence.Hang && statements.size() > STATEMENTS_OF_A_HANG) {
            lines.add(failure.getMessage() + ". The seed repeats it. These are the last of its chain's calls:");
            statements
                    .subList(statements.size() - STATEMENTS_OF_A_HANG, statements.size())
                    .forEach(statement -> lines.add("    " + statement));
        } else {
            boolean needsRule = hasLeakRule && failure.evidence() instanceof Evidence.Leak;
            lines.add(failure.getMessage() + ". To repeat it, paste this into the test class:");
            lines.add("try (Memory memory = " + (needsRule ? "MemoryContract.withLeakRule(boot())" : "boot()") + ") {");
            statements.forEach(statement -> lines.add("    " + statement));
            lines.add("}");
        }
        lines.addAll(remarks);
        return error(String.join(System.lineSeparator(), lines), cause);
    }

    /** The stack trace would point here, not at the bug. */
    static AssertionError error(String message, @Nullable Throwable cause) {
        AssertionError error = new AssertionError(message, cause);
        error.setStackTrace(new StackTraceElement[0]);
        return error;
    }
}
