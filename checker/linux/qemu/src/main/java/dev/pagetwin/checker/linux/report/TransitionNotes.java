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
 * Writes the notes of a {@link SearchReport} that count the search's <em>transitions</em>. A transition is one system
 * call tested in one state of memory. The call is usually followed by a <em>read-back</em>, which checks the data and
 * tags. The <em>base</em> is the kernel without the patch.
 */
final class TransitionNotes {
    private final KernelSummary summary;
    /** The results of the whole search, including its coverage. */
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

        // An outcome is a branch instruction and a direction that it took. A branch that went both ways has two
        // outcomes, so 5 branches with 7 outcomes mean that 2 went both ways.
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
     * Notes how many transitions have failed.
     *
     * @param areAllFailuresKnown whether triage has excused every failure, for example because the base has it too
     */
    void noteFailures(boolean areAllFailuresKnown) {
        // A failure is kept private if it may be a security bug.
        long withheld = countWithResult(transitions, Result.FAILED_PRIVATELY);
        long failed = withheld + countWithResult(transitions, Result.FAILED);
        if (failed > 0) {
            // The note reads, for example, "bugs of the base ended 3 transitions".
            String knownBugs = corpus.kernels().hasBase() ? "bugs of the base" : "known bugs";
            String cause = areAllFailuresKnown ? knownBugs : "the failures above";
            summary.backgroundNote(
                    areAllFailuresKnown ? Topic.KNOWN : Topic.FAILED,
                    cause + " ended " + Phrases.count(failed, "transition"));
        }
        noteLeftOut(summary, withheld, "failed transitions in the HTML report, since they may show a security bug");
    }

    /** Notes how many transitions were tested only in part. */
    void notePartialTests() {
        long missedPatch = countWithResult(transitions, Result.MISSED_PATCH);
        noteLeftOut(summary, missedPatch, "read-backs after calls that did not run the patch");
        noteLeftOut(summary, countWithResult(transitions, Result.ABANDONED), "transitions that ended early");
        // The specification cannot predict what an UNCHECKED program reads. It can only be compared with the base.
        long unchecked = transitions.stream()
                .filter(transition -> transition.program().uses(Arg.UNCHECKED))
                .count();
        noteLeftOut(summary, unchecked, "transitions whose reads only the base can judge");
    }

    /** Notes how many transitions differ from the base, but are not reported as changes of behaviour, and why. */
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
