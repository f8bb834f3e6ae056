package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import java.util.ArrayList;
import java.util.List;

/**
 * The C that looks for a failure which no call returns: a child makes the calls, and its parent then examines the
 * kernel.
 */
final class ParentCheck {
    /** The runs that fill caches, and those over which a leak must then outgrow the per-CPU batches. */
    private static final int WARM_UP_RUNS = 20, LEAK_RUNS = 200;

    private ParentCheck() {}

    static boolean canDetect(Failure failure) {
        return failure.source() == Failure.Source.CRASH || failure.source() == Failure.Source.LEAK;
    }

    /**
     * Returns the first statements of {@code main()}, past which only children get. Empty for a wrong value.
     *
     * @throws NoShortForm if only pagetwin's guest has the counter that leaks
     */
    static List<String> statements(KernelCex cex) throws NoShortForm {
        Failure failure = cex.finding().failure();
        return switch (failure.kind()) {
            case LEAK -> leak(failure, cex.pageSize());
            case WARNING -> after(failure, "!warned()");
            case STALL -> after(failure, "1");
            case BUG, OOPS, STACK_DUMP, REPORT -> after(failure, "!logged(\"" + logText(failure) + "\")");
            default -> List.of();
        };
    }

    private static List<String> after(Failure crash, String passes) {
        String file = crash.counterFile();
        String report = "\treturn report(" + passes + ");";
        return file == null
                ? List.of("if (!in_child(1))", report)
                : List.of("if (!in_child(1)) {", "\tcounter(\"" + file + "\", \"\");", report, "}");
    }

    /** The part of a failure's subject that the kernel has printed itself, as far as it needs no quoting. */
    private static String logText(Failure failure) {
        String printed = failure.subject();
        // A report's message is the kernel's headline, and its subject may go on with words of ours.
        while (failure.kind() == Failure.Kind.REPORT && !failure.message().contains(printed)) {
            printed = printed.substring(0, printed.length() - 1);
        }
        String text = printed.replaceFirst("[^\\w :.-].*", "");
        return text.isEmpty() ? "Call trace" : text;
    }

    private static List<String> leak(Failure failure, int pageSize) throws NoShortForm {
        List<String> lines = new ArrayList<>(List.of(
                "for (long round = 0, before = 0; !in_child(round ? " + LEAK_RUNS + " : " + WARM_UP_RUNS
                        + "); round++) {",
                "\tlong now = 0;",
                ""));
        for (LeakCounter.Term term : readableTerms(failure, pageSize)) {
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
     * The terms in files that every machine has. The others are small corrections, or belong to the guest's cgroups.
     */
    private static List<LeakCounter.Term> readableTerms(Failure failure, int pageSize) throws NoShortForm {
        List<LeakCounter.Term> terms = LeakCounter.named(failure.subject(), pageSize).stream()
                .flatMap(counter -> counter.terms().stream())
                .filter(term -> !term.isColumn())
                .filter(term -> term.path().matches("/(proc|sys/devices|sys/kernel/mm|sys/kernel/slab)/.*"))
                .toList();
        if (terms.isEmpty()) {
            throw new NoShortForm("it needs the counters of a memory cgroup or a swap device");
        }
        return terms;
    }
}
