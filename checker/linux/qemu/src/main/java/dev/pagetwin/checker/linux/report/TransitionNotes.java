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
 * Words the notes of a {@link SearchReport} on the search's <em>transitions</em>. A transition is one call in one
 * state, usually followed by a read-back of the data and tags. The <em>base</em> is the kernel without the patch.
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

    /**
     * Notes how many transitions ran the patch, and how many changed branches ran. A transition is "compared in full"
     * if it has run on both kernels, and everything observable was compared.
     */
    void describePatchTransitions() {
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

        // This set has two elements for a branch that went both ways, and one for any other branch. So its size minus
        // the number of branches is the number that went both ways.
        Set<Trace.Branch> outcomes = corpus.total().branches();
        long branches =
                outcomes.stream().map(Trace.Branch::instruction).distinct().count();
        if (branches > 0) {
            summary.detailNote(
                    Topic.SEARCHED,
                    "changed branches that ran: " + branches + "; both ways: " + (outcomes.size() - branches));
        }
    }

    /** The number of different paths through the changed code that these transitions took. */
    private static long countPaths(Stream<Transition> patchTransitions) {
        return patchTransitions
                .map(transition -> transition.reach().path())
                .distinct()
                .count();
    }

    /**
     * Counts the transitions that a failure has ended. A failure is known if the base or a list of known bugs has it.
     */
    void describeFailures(boolean areAllFailuresKnown) {
        long withheld = countWithResult(transitions, Result.FAILED_PRIVATELY);
        long failed = withheld + countWithResult(transitions, Result.FAILED);
        if (failed > 0) {
            // The note reads, for example, "bugs of the base ended 3 transitions".
            String knownBugs = corpus.kernels().hasBase() ? "bugs of the base" : "known bugs";
            String whose = areAllFailuresKnown ? knownBugs : "the failures above";
            summary.backgroundNote(
                    areAllFailuresKnown ? Topic.KNOWN : Topic.FAILED,
                    whose + " ended " + Phrases.count(failed, "transition"));
        }
        noteLeftOut(summary, withheld, "failed transitions in the HTML report, since they may show a security bug");
    }

    /** Counts the transitions that were tested only in part. */
    void describePartialTests() {
        long missedPatch = countWithResult(transitions, Result.MISSED_PATCH);
        noteLeftOut(summary, missedPatch, "read-backs after calls that did not run the patch");
        noteLeftOut(summary, countWithResult(transitions, Result.ABANDONED), "transitions that ended early");
        // In an UNCHECKED program, the specification does not define what the calls read.
        long unchecked = transitions.stream()
                .filter(transition -> transition.program().uses(Arg.UNCHECKED))
                .count();
        noteLeftOut(summary, unchecked, "transitions whose reads only the base can judge");
    }

    /** Counts the transitions that differ from the base, but that the report does not show as behaviour changes. */
    void describeUnreportedDifferences(Comparison confirmedDifferences) {
        int timingDependent = confirmedDifferences.noisyTransitions();
        // A failure is kept private if it may be a security bug.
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

    /** Notes in the complete report how many things of a category were not tested, if any. */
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
