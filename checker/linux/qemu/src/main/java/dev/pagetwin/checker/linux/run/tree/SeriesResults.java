package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.triage.BaseFailures;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * The results and coverage of a series so far. Each stage returns a copy, and never modifies the bit sets.
 *
 * @param samplePrograms to run later on the base, for the coverage of deleted lines
 * @param callsReachingPatch each as the {@link State} after it; another search can start from them
 */
record SeriesResults(
        List<TestResult> tests,
        BitSet ranOnPatched,
        BitSet ranOnBase,
        List<Program> samplePrograms,
        List<State> callsReachingPatch,
        BaseFailures baseFailures) {
    static final SeriesResults NONE =
            new SeriesResults(List.of(), new BitSet(), new BitSet(), List.of(), List.of(), BaseFailures.NONE);

    SeriesResults plus(SeriesResults more) {
        return new SeriesResults(
                concat(tests, more.tests),
                union(ranOnPatched, more.ranOnPatched),
                union(ranOnBase, more.ranOnBase),
                concat(samplePrograms, more.samplePrograms),
                concat(callsReachingPatch, more.callsReachingPatch),
                baseFailures.plus(more.baseFailures));
    }

    SeriesResults withTests(List<TestResult> others) {
        return new SeriesResults(others, ranOnPatched, ranOnBase, samplePrograms, callsReachingPatch, baseFailures);
    }

    SeriesResults plusTests(List<TestResult> more) {
        return withTests(concat(tests, more));
    }

    SeriesResults plusRanOnPatched(BitSet more) {
        return new SeriesResults(
                tests, union(ranOnPatched, more), ranOnBase, samplePrograms, callsReachingPatch, baseFailures);
    }

    SeriesResults plusRanOnBase(BitSet more) {
        return new SeriesResults(
                tests, ranOnPatched, union(ranOnBase, more), samplePrograms, callsReachingPatch, baseFailures);
    }

    List<TestResult> newFailuresAndInconclusiveTests() {
        return tests.stream()
                .filter(test -> test.isNewFailure() || test.isInconclusive())
                .toList();
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        List<T> joined = new ArrayList<>(first);
        joined.addAll(second);
        return joined;
    }

    private static BitSet union(BitSet first, BitSet second) {
        BitSet union = (BitSet) first.clone();
        union.or(second);
        return union;
    }
}
