package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.jqwik.ConsoleStatusLine;
import dev.pagetwin.checker.jqwik.memory.SideBySide.Mismatch;
import dev.pagetwin.spec.memory.Memory.Feature;
import dev.pagetwin.spec.memory.Memory.Reason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.Lifespan;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.lifecycle.Store;

/** Prints what a PASS has tested, or shrinks a failure and turns it into Java. */
final class MemoryReport implements AroundPropertyHook {
    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        Tally tally = tally();
        PropertyExecutionResult result = property.execute();
        if (result.status() == PropertyExecutionResult.Status.SUCCESSFUL) {
            ConsoleStatusLine.finish(context.label(), "PASS: " + tally);
        }
        // jqwik wraps what an action throws.
        for (Throwable thrown = result.throwable().orElse(null); thrown != null; thrown = thrown.getCause()) {
            if (thrown instanceof Mismatch failure) {
                return result.mapToFailed(errorOf((MemoryContract) context.testInstance(), failure));
            }
        }
        return result;
    }

    private static AssertionError errorOf(MemoryContract contract, Mismatch failure) {
        Mismatch shrunk = CallShrinker.shrink(contract, failure);
        List<String> lines =
                new ArrayList<>(List.of(shrunk.problem + ". To repeat it, paste this into the test class:"));
        lines.add("try (Memory memory = boot()) {");
        shrunk.statements.forEach(statement -> lines.add("    " + statement));
        lines.add("}");
        if (shrunk == failure && !failure.problem.equals(TimedRun.HANG)) {
            lines.add("// These calls did not fail again. Look for state that instances share.");
        }
        AssertionError error = new AssertionError(String.join(System.lineSeparator(), lines), shrunk.getCause());
        // The stack trace would point here, not at the bug.
        error.setStackTrace(new StackTraceElement[0]);
        return error;
    }

    static void count(SideBySide chain) {
        tally().add(chain);
    }

    private static Tally tally() {
        return Store.getOrCreate(Tally.class, Lifespan.PROPERTY, Tally::new).get();
    }

    private static final class Tally {
        private final Set<String> lacking = new LinkedHashSet<>();
        private final Set<String> goals = new LinkedHashSet<>();
        private final Set<String> reached = new HashSet<>();
        private int chains;
        private int chainsUnderPressure;
        private long calls;

        void add(SideBySide chain) {
            chains++;
            chainsUnderPressure += chain.reached.contains(SideBySide.PRESSURE) ? 1 : 0;
            calls += chain.calls.size();
            reached.addAll(chain.reached);
            goals.addAll(List.of("mmap", "munmap", "mprotect", "dontNeed", "pageOut", "load", "store"));
            for (Feature feature : Feature.values()) {
                note(chain.has(feature), feature.name().toLowerCase(Locale.ROOT), goalsOf(feature));
            }
            note(chain.countsUse, "inUse() for leaks", List.of(SideBySide.LEAKS));
            note(chain.contPtes > 0, "contPtes() for contpte blocks", List.of(SideBySide.BLOCKS));
            goals.add(SideBySide.PRESSURE);
        }

        private void note(boolean isThere, String part, List<String> itsGoals) {
            if (isThere) {
                goals.addAll(itsGoals);
            } else {
                lacking.add(part);
            }
        }

        private static List<String> goalsOf(Feature feature) {
            return switch (feature) {
                case TAGS -> List.of("ldg", "stg", Reason.TAG_CHECK.name());
                case SWAP -> List.of("swapon", "swapoff");
                case FORK -> List.of("fork", "exit");
                case MREMAP -> List.of("mremap");
            };
        }

        @Override
        public String toString() {
            String text = String.format(
                    Locale.ROOT,
                    "%,d %s, %,d under memory pressure, %,d calls",
                    chains,
                    chains == 1 ? "chain" : "chains",
                    chainsUnderPressure,
                    calls);
            List<String> checks = Stream.of(SideBySide.LEAKS, SideBySide.BLOCKS)
                    .filter(reached::contains)
                    .toList();
            if (!checks.isEmpty()) {
                text += ", checked for " + String.join(" and ", checks);
            }
            List<String> untested = new ArrayList<>();
            if (!lacking.isEmpty()) {
                untested.add("it lacks " + String.join(", ", lacking));
            }
            List<String> missed =
                    goals.stream().filter(goal -> !reached.contains(goal)).toList();
            if (!missed.isEmpty()) {
                untested.add("no chain reached " + String.join(", ", missed));
            }
            return untested.isEmpty()
                    ? text
                    : text + System.lineSeparator() + "  not tested: " + String.join("; ", untested);
        }
    }
}
