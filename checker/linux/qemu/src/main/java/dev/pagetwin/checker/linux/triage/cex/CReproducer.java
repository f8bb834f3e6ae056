package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.vm.CSources;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.translate.StepReplay;
import dev.pagetwin.checker.linux.search.translate.Translator;
import dev.pagetwin.checker.linux.search.translate.Untranslatable;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DivergenceSanitiser;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.op.access.Ptrace;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Writes the <i>long</i> C reproducer of a failure, which runs as init without pagetwin. Unlike the short ones of
 * {@code repro}, it can make any call, but it has {@link BlindSpots}. It consists of the executor's headers, generated
 * tables, and reproducer.c, which takes the host's place.
 */
public final class CReproducer {
    private static final String LICENSE = "// SPDX-License-Identifier: Apache-2.0\n";

    private static final int MODEL_PAGE_SIZE = 4096;

    /** The counters of what the model can leak: saved tags, which come from kmalloc-128, swap slots and pages. */
    private static final List<LeakCounter> MODEL_LEAK_COUNTERS = LeakCounter.ofSavedTagsSlotsAndPages(MODEL_PAGE_SIZE);

    private static final Pattern WHOLE_TAGS = Pattern.compile("[0-9a-f]+");

    private CReproducer() {}

    /** The reproducer first applies the settings that the user gave with {@code --set}. */
    public static String of(KernelCex cex) {
        Program program = cex.finding().program();
        Failure failure = cex.finding().failure();
        Violation.Mismatch wrongValue = failure.mismatch();
        List<ReproducerCheck> checks = wrongValue == null
                ? List.of()
                : List.of(ReproducerCheck.ofRecordedFailure(program, failure.call(), wrongValue));
        LeakCounter leakCounter = failure.leakCounter();
        List<LeakCounter> leakCounters = leakCounter == null ? List.of() : List.of(leakCounter);
        String whyItMayMissFailure = BlindSpots.ofKernelFailure(cex.finding());
        boolean failsByEndingEarly = Regression.isEarlyEnd(failure);
        ReproducerTables tables = new ReproducerTables(
                failure.title(),
                cex.pageSize(),
                program,
                checks,
                leakCounters,
                /* blindSpot= */ whyItMayMissFailure,
                /* expectsProcessDeath= */ failure.kind() == Failure.Kind.PROCESS_DIED,
                /* mustComplete= */ failsByEndingEarly,
                cex.settings());

        List<String> notes = new ArrayList<>(List.of("Linux " + cex.kernel() + ": " + failure.text()));
        if (wrongValue != null && (program.uses(Arg.RACE) || program.uses(Arg.FAIL_NTH))) {
            notes.add(
                    "The check holds for what earlier calls observed in the recorded run. If a race or a failed allocation"
                            + " changes that, the value may be legal: pagetwin linux replay judges the whole run.");
        }
        if (failure.mayBeSecurityBug()) {
            notes.add(KernelCexText.SECURITY_ADVICE);
        }
        return source(tables, notes);
    }

    /**
     * For a counterexample of the model. The reproducer assumes a kernel with 4K pages and every feature.
     *
     * @throws Untranslatable if user space cannot cause a step, or the program could expose another process's memory
     */
    public static String of(Counterexample cex) throws Untranslatable {
        if (couldExposeOtherOwner(cex)) {
            throw new Untranslatable("it could expose another owner's data or tags");
        }
        Capabilities kernel =
                new Capabilities(/* release= */ "", MODEL_PAGE_SIZE, /* missing= */ Map.of(), /* countsSlabs= */ true);
        Program program = Translator.translate(cex, kernel);
        List<String> violatedInvariants = cex.divergence().broken();
        boolean leaks = violatedInvariants.stream().anyMatch(StepReplay.LEAK_PROPERTIES::contains);
        List<String> notes = new ArrayList<>(List.of(
                cex.id() + " " + cex.divergence().summary(),
                "The calls ask the kernel for the model's steps, and then read all data and tags. The kernel may decline"
                        + " one, such as a swap-out. pagetwin linux replay notices that; this program does not."));
        Translator.caveats(cex, kernel).forEach(caveat -> notes.add("Differs from the model: " + caveat + "."));
        ReproducerTables tables = new ReproducerTables(
                cex.id(),
                kernel.pageSize(),
                program,
                /* checks= */ Expectations.of(program),
                /* leakCounters= */ leaks ? MODEL_LEAK_COUNTERS : List.of(),
                /* blindSpot= */ leaks ? BlindSpots.NONE : BlindSpots.ofInvariants(violatedInvariants),
                /* expectsProcessDeath= */ false,
                /* mustComplete= */ false,
                /* settings= */ List.of());
        return source(tables, notes);
    }

    /**
     * No reproducer is written if a process may see stale or foreign data or tags, since it could serve as an exploit.
     * The same holds if shortened tags cannot rule that out.
     */
    private static boolean couldExposeOtherOwner(Counterexample cex) {
        return cex.divergence().leaksInformation()
                || cex.divergence().differences().stream().anyMatch(Difference::showsForeignValue)
                || mayHideForeignTag(cex)
                || cex.ops().stream().anyMatch(Ptrace.Peek.class::isInstance);
    }

    private static String source(ReproducerTables tables, List<String> notes) {
        StringBuilder text = new StringBuilder(LICENSE + ReproducerComment.of(tables, notes));
        for (String line :
                CSources.EXECUTOR.body(CSources.PROTOCOL_HEADER).lines().toList()) {
            // Wrap the protocol header's long lines, except for preprocessor directives, which must stay on one line.
            boolean wraps = line.length() > KernelCexText.WIDTH && !line.startsWith("#");
            text.append(wraps ? String.join("\n\t", ReproducerComment.wrap(line)) : line)
                    .append('\n');
        }
        text.append(executorFile("reproducer.h")).append(tables.toC());
        for (String header : CSources.EXECUTOR.withIncludes("program.h")) {
            if (!header.equals(CSources.PROTOCOL_HEADER)) {
                text.append(executorFile(header));
            }
        }
        return text.append(executorFile("reproducer.c")).toString();
    }

    private static String executorFile(String name) {
        return CSources.EXECUTOR.body(name).replace(LICENSE, "\n");
    }

    /**
     * Decides whether a counterexample's shortened tags may hide a <i>foreign</i> tag, a wrong one other than 0, from
     * {@link Difference#showsForeignValue}. Only the loss of a single tag, or of every tag, rules that out.
     */
    private static boolean mayHideForeignTag(Counterexample cex) {
        int granules = cex.bounds().granules();
        String oneTagLost = recordedValueAfterLosing("1" + "0".repeat(granules - 1));
        String everyTagLost = recordedValueAfterLosing("1".repeat(granules));
        return cex.divergence().differences().stream()
                .filter(difference -> difference.place().endsAt("tags"))
                .map(Difference::impl)
                .filter(tags -> !WHOLE_TAGS.matcher(tags).matches())
                .anyMatch(tags -> !tags.equals(oneTagLost) && !tags.equals(everyTagLost));
    }

    private static String recordedValueAfterLosing(String expectedTags) {
        Difference loss = new Difference("tags", expectedTags, "0".repeat(expectedTags.length()));
        Divergence divergence =
                new Divergence(FailureClass.DIVERGENCE, /* step= */ 1, List.of(loss), /* broken= */ List.of());
        return DivergenceSanitiser.sanitise(divergence).differences().get(0).impl();
    }

    /**
     * Says why a {@link CReproducer}, which sees only what a process can see, may miss its failure. It then reports
     * SKIP instead of a pass.
     */
    private static final class BlindSpots {
        static final String NONE = "";

        private static final String PAGE_TABLES_HIDDEN = "user space cannot see page tables: use pagetwin linux replay";

        /** The start of the kernel's reports of a bad page, which taint the kernel. */
        private static final String BAD_PAGE = "BUG: Bad page";

        private static final Set<String> INVARIANTS_SEEN_BY_READS = Invariants.namesWith(Attribute.SHOWS_AS_WRONG_READ);

        private BlindSpots() {}

        static String ofKernelFailure(Finding finding) {
            Failure failure = finding.failure();
            boolean hasWrongValue = failure.mismatch() != null;
            if (!finding.earlier().isEmpty()) {
                return "the failure needs earlier programs, which only pagetwin linux replay runs";
            }
            // pagetwin's leak check reads kernel counters from files. Such a read can itself crash the kernel.
            boolean crashedInCounterRead = failure.counterFile() != null;
            if (crashedInCounterRead) {
                return "the failure needs a read of a counter's file: use pagetwin linux replay";
            }
            // Real hardware loses its memory tags during hibernation, but QEMU keeps them. pagetwin's QEMU plugin
            // clears them, and the reproducer runs without that plugin.
            boolean hibernates = finding.program().calls().stream().anyMatch(call -> call.type() == CallType.HIBERNATE);
            if (hasWrongValue && hibernates) {
                return "a resume keeps all tags unless the plugin clears them: use pagetwin linux replay";
            }
            // The reproducer notices a wrong value, the death of a process, and a program that ends before its last
            // call.
            boolean hasSomethingToCheck =
                    hasWrongValue || failure.kind() == Failure.Kind.PROCESS_DIED || Regression.isEarlyEnd(failure);
            // OBSERVATION checks what a process sees, and MONITOR the rules for page tables and TLBs.
            return switch (failure.source()) {
                case OBSERVATION, BASE -> hasSomethingToCheck ? NONE : "the counterexample records no value to check";
                case PAGE_TABLES -> PAGE_TABLES_HIDDEN;
                case INVARIANTS ->
                    "a process cannot see the kernel's counts, flags and PTEs: use pagetwin linux replay";
                case MONITOR -> "a process cannot see what a TLB may hold: use pagetwin linux replay";
                case LEAK -> ofLeak(failure);
                case CRASH ->
                    taintsKernel(failure) ? NONE : "this report may not taint the kernel: look for it on the console";
            };
        }

        private static String ofLeak(Failure leak) {
            LeakCounter counter = leak.leakCounter();
            if (counter == null) {
                return "no counter is known for this leak: use pagetwin linux replay";
            }
            // Some leaks make a counter fall. The fall is invisible if the counter's file prints negative values as 0.
            return counter.mayBeClamped()
                    ? "the kernel shows a negative counter as 0: use pagetwin linux replay"
                    : NONE;
        }

        /**
         * The reproducer notices a crash only if it taints or stops the kernel. A report that is merely logged may not.
         */
        private static boolean taintsKernel(Failure crash) {
            boolean isOnlyLogged = crash.kind() == Failure.Kind.REPORT || crash.kind() == Failure.Kind.STACK_DUMP;
            return !isOnlyLogged || crash.subject().startsWith(BAD_PAGE);
        }

        static String ofInvariants(List<String> violatedInvariants) {
            if (violatedInvariants.stream().anyMatch(INVARIANTS_SEEN_BY_READS::contains)) {
                return NONE;
            }
            if (violatedInvariants.stream().anyMatch(invariant -> invariant.startsWith("Contpte"))) {
                return PAGE_TABLES_HIDDEN;
            }
            return "the failure is in kernel state that user space may not see";
        }
    }
}
