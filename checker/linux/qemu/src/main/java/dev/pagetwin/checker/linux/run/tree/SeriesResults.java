package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.triage.BaseFailures;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * The test results and the coverage that have been collected so far for a patch series. Each stage of testing takes
 * this value, and returns a copy with its own results added. "The base" is the kernel without the series.
 *
 * @param ranOnPatched the instructions that the patched kernel has run; never modified
 * @param ranOnBase the instructions that the base has run; never modified
 * @param samplePrograms a sample of the test programs: those that show a regression, and a few for each path through
 *     the changed code. They later run on the base, to cover the lines that the series deletes
 * @param callsReachingPatch the calls that reached the patch and did something new; another search can start from them.
 *     Each is a {@link State}, which lists the calls that lead up to it and ends with the call itself
 * @param baseFailures the failures that the base has shown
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

    /** The results that can change the verdict: new failures and inconclusive results. */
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
