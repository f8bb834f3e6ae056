package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the code that detects a crash or a leak, which no call returns: a child makes the calls, and its parent then
 * looks at the log or the counters. {@code in_child(n)} returns 1 in each of n children in turn, and then 0 in the
 * parent.
 */
final class ParentCheck {
    /** The runs that let the caches fill before a leak is measured. */
    private static final int WARM_UP_RUNS = 20;

    /** Enough to make the leak exceed the error of per-CPU counters. */
    private static final int LEAK_RUNS = 200;

    private ParentCheck() {}

    static boolean canDetect(Failure failure) {
        return failure.source() == Failure.Source.CRASH || failure.source() == Failure.Source.LEAK;
    }

    /**
     * Only children get past these statements. Empty for a wrong value, which the process itself checks.
     *
     * @throws NoShortReproducer if only pagetwin's guest has the counter that leaks
     */
    static List<String> statements(KernelCex cex) throws NoShortReproducer {
        Failure failure = cex.finding().failure();
        return switch (failure.kind()) {
            case LEAK -> leakStatements(failure);
            case WARNING -> crashStatements(failure, "!warned()");
            // A stalled child never ends, so a parent that gets this far has passed.
            case STALL -> crashStatements(failure, "1");
            case BUG, OOPS, STACK_DUMP, REPORT -> crashStatements(failure, "!logged(\"" + logText(failure) + "\")");
            default -> List.of();
        };
    }

    private static List<String> crashStatements(Failure crash, String passes) {
        String file = crash.counterFile();
        String report = "\treturn report(" + passes + ");";
        return file == null
                ? List.of("if (!in_child(1))", report)
                : List.of("if (!in_child(1)) {", "\tcounter(\"" + file + "\", \"\");", report, "}");
    }

    /** The longest piece of the failure's subject that the kernel has printed, and that needs no quoting in C. */
    private static String logText(Failure failure) {
        // A report's message is the kernel's own headline. Its subject may have words that pagetwin has put in.
        String printed = failure.kind() == Failure.Kind.REPORT ? failure.message() : failure.subject();
        String longest = "";
        for (String part : failure.subject().split("[^\\w :.-]")) {
            for (int start = 0; start < part.length(); start++) {
                int end = start + longest.length() + 1;
                while (end <= part.length() && printed.contains(part.substring(start, end))) {
                    longest = part.substring(start, end++);
                }
            }
        }
        return longest.isBlank() ? "Call trace" : longest.strip();
    }

    /** The test fails if the counter has grown by at least half of the recorded leak per run. */
    private static List<String> leakStatements(Failure failure) throws NoShortReproducer {
        List<String> lines = new ArrayList<>(List.of(
                "for (long round = 0, before = 0; !in_child(round ? " + LEAK_RUNS + " : " + WARM_UP_RUNS
                        + "); round++) {",
                "\tlong now = 0;",
                ""));
        for (LeakCounter.Term term : readableTerms(failure)) {
            int factor = Math.abs(term.factor());
            lines.add("\tnow " + (term.factor() < 0 ? "-= " : "+= ") + (factor == 1 ? "" : factor + " * ")
                    + "counter(\"" + term.path() + "\", \"" + term.key() + "\");");
        }
        long limit = Math.max(1, failure.amount()) * LEAK_RUNS / 2;
        lines.addAll(List.of(
                "\tprintf(\"# counted %ld\\n\", now);",
                "\tif (round)", "\t\treturn report(now - before < " + limit + ");", "\tbefore = now;", "}"));
        return lines;
    }

    /**
     * The terms that any machine can read. The others are small corrections, or belong to our guest's cgroups or swap
     * device.
     */
    private static List<LeakCounter.Term> readableTerms(Failure failure) throws NoShortReproducer {
        LeakCounter counter = failure.leakCounter();
        List<LeakCounter.Term> allTerms = counter == null ? List.of() : counter.terms();
        List<LeakCounter.Term> terms = allTerms.stream()
                // The C helper cannot read a term that is a column of a table.
                .filter(term -> !term.isColumn())
                .filter(term -> term.path().matches("/(proc|sys/devices|sys/kernel/mm|sys/kernel/slab)/.*"))
                .toList();
        if (terms.isEmpty()) {
            throw new NoShortReproducer("it needs the counters of a memory cgroup or a swap device");
        }
        return terms;
    }
}
