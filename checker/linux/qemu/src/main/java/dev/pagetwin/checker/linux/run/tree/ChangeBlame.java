package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.linux.report.ChangeText;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.FailureReporter;
import dev.pagetwin.checker.linux.series.patch.Bisection;
import dev.pagetwin.checker.linux.series.patch.Bisection.Hint;
import dev.pagetwin.checker.linux.series.patch.Culprit;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Has {@link Attribution} bisect a patch series, to find the patch that causes a behaviour change. A behaviour change
 * is a difference between the patched and the unpatched kernel that the specification allows.
 *
 * <p>Each change comes with an example program that shows it. To save kernel builds, this class tells the bisection
 * which patches have lines that this program runs.
 */
record ChangeBlame(KernelPair pair) {
    /**
     * Registers a change for bisection. The returned supplier names the patch that causes the change. Call it only
     * after {@link Attribution} has bisected.
     */
    Supplier<String> registerForBisection(Change change) {
        Session session = pair.session();
        Hint hint = session.series().patches().size() == 1 ? Hint.NONE : likelyPatches(change);
        Bisection bisection = new Bisection(session.series().patches(), hint);
        session.attribution()
                .register(
                        FailureReporter.fileNameStem(change.counterexample()),
                        ChangeText.headline(change),
                        new Attribution.CulpritQuery(
                                session, Symptom.ofChange(change), bisection, ChangeBlame::withCulprit));
        return () -> bisection.culprit().text();
    }

    /**
     * Finds the patches whose lines run in the last call of the example program. That call is the likeliest cause,
     * because the example is the shortest program that shows the change. If the call runs no changed line, the whole
     * program is considered.
     */
    private Hint likelyPatches(Change change) {
        Program example = change.program();
        // Calls are numbered from 1.
        int lastCall = example.calls().size();
        // Use a separate runner, so that these runs do not count towards the coverage of the series.
        try (Runner runner = new Runner(pair.patched().image())) {
            BitSet inLastCall = new BitSet();
            // Run all calls but the last, and pause. Then resume, and record the instructions of the last call.
            Program beforeLastCall = ProgramSlice.through(example, lastCall - 1);
            boolean hasReachedLastCall = runner.pauseAfter(beforeLastCall).isPaused();
            if (hasReachedLastCall) {
                runner.resume(example, /* unchecked= */ true)
                        .trace()
                        .coverageOfCalls(lastCall, lastCall)
                        .addToAndReportGrowth(inLastCall);
            }
            Set<Integer> patches = patchesOf(inLastCall);
            if (!patches.isEmpty()) {
                return new Hint(patches, "in the last call");
            }
            Trace whole = runner.run(
                            /* earlier= */ List.of(), change.counterexample().program(), /* profile= */ false)
                    .trace();
            return new Hint(patchesOf(whole.coverage()), "in this program");
        } catch (GuestException | Runner.Crash e) {
            pair.session()
                    .summary()
                    .detailNote(Topic.SKIPPED, "the lines that ran in a behaviour change: " + e.getMessage());
            return Hint.NONE;
        }
    }

    /** The numbers of the patches that have a line among the executed instructions. */
    private Set<Integer> patchesOf(BitSet executed) {
        return pair.coverage()
                .measureLinesOnly(executed)
                .patchesThatRan(pair.session().series());
    }

    private static TestResult withCulprit(TestResult test, Culprit culprit) {
        List<String> lines = Wrap.words("  patch: ", Output.oneLine(culprit.text()));
        return test.withDetail(test.detail() + "\n" + String.join("\n", lines));
    }
}
