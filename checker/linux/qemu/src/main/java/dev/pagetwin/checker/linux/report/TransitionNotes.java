package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Writes the notes of a {@link SearchReport} that count transitions. A read-back checks data and tags after the call.
 */
final class TransitionNotes {
    private final KernelSummary summary;
    private final Corpus corpus;

    private final List<Transition> transitions;

    TransitionNotes(KernelSummary summary, Corpus corpus, List<Transition> transitions) {
        this.summary = summary;
        this.corpus = corpus;
        this.transitions = transitions;
    }

    /** "Compared in full" means that everything observable was compared on both kernels. */
    void notePatchTransitions() {
        List<Transition> patchTransitions =
                transitions.stream().filter(Transition::ranPatch).toList();
        long paths = countPaths(patchTransitions.stream());
        long comparedPaths =
                countPaths(patchTransitions.stream().filter(transition -> transition.result() == Result.COMPARED));
        summary.note(
                Topic.TESTED,
                Phrases.count(patchTransitions.size(), "transition") + " ran the patch, on "
                        + Phrases.count(paths, "path") + "; "
                        + withCommas(countWithResult(patchTransitions, Result.COMPARED))
                        + " compared in full");
        noteLeftOut(summary, paths - comparedPaths, "paths that were not compared with the base");

        // A branch that went both ways has two outcomes, so 5 branches with 7 outcomes mean that 2 did.
        Set<Trace.Branch> outcomes = corpus.total().branches();
        long branches =
                outcomes.stream().map(Trace.Branch::instruction).distinct().count();
        if (branches > 0) {
            summary.detailNote(
                    Topic.SEARCHED,
                    "changed branches that ran: " + branches + "; both ways: " + (outcomes.size() - branches));
        }
    }

    private static long countPaths(Stream<Transition> patchTransitions) {
        return patchTransitions
                .map(transition -> transition.reach().path())
                .distinct()
                .count();
    }

    void noteFailures(boolean areAllFailuresKnown) {
        long withheld = countWithResult(transitions, Result.FAILED_PRIVATELY);
        long failed = withheld + countWithResult(transitions, Result.FAILED);
        if (failed > 0) {
            String knownBugs = corpus.kernels().hasBase() ? "bugs of the base" : "known bugs";
            String cause = areAllFailuresKnown ? knownBugs : "the failures above";
            summary.backgroundNote(
                    areAllFailuresKnown ? Topic.KNOWN : Topic.FAILED,
                    cause + " ended " + Phrases.count(failed, "transition"));
        }
        noteLeftOut(summary, withheld, "failed transitions in the HTML report, since they may show a security bug");
    }

    void notePartialTests() {
        long missedPatch = countWithResult(transitions, Result.MISSED_PATCH);
        noteLeftOut(summary, missedPatch, "read-backs after calls that did not run the patch");
        noteLeftOut(summary, countWithResult(transitions, Result.ABANDONED), "transitions that ended early");
        // The specification cannot predict what an UNCHECKED program reads.
        long unchecked = transitions.stream()
                .filter(transition -> transition.program().uses(Arg.UNCHECKED))
                .count();
        noteLeftOut(summary, unchecked, "transitions whose reads only the base can judge");
    }

    void noteUnreportedDifferences(Comparison confirmedDifferences) {
        int timingDependent = confirmedDifferences.noisyTransitions();
        noteLeftOut(
                summary,
                corpus.privateDifferenceCount(),
                "transitions that differ from the base after a failure that is kept private");
        noteLeftOut(
                summary,
                transitions.stream().filter(Comparison::needsComparison).count(),
                "transitions with a difference that was not confirmed");
        noteLeftOut(summary, timingDependent, "transitions whose differences depend on timing or on page frames");
    }

    static void noteLeftOut(KernelSummary summary, long count, String category) {
        if (count > 0) {
            summary.detailNote(Topic.LEFT_OUT, category + ": " + withCommas(count));
        }
    }

    static long countWithResult(List<Transition> transitions, Result result) {
        return transitions.stream()
                .filter(transition -> transition.result() == result)
                .count();
    }

    static String withCommas(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }
}
