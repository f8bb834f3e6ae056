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
 * Asks {@link Attribution} for the patch that causes a behaviour change, which is a difference between the patched and
 * the unpatched kernel that the specification allows. To save kernel builds, it gives the bisection a hint: the patches
 * whose lines run in the example program of the change.
 */
record ChangeBlame(KernelPair pair) {
    /** Registers a change for bisection. Call the returned supplier only after {@link Attribution} has run. */
    Supplier<String> registerForBisection(Change change) {
        Session session = pair.session();
        Hint hint = session.series().patches().size() == 1 ? Hint.NONE : likelyPatches(change);
        Bisection bisection = new Bisection(session.series().patches(), hint);
        session.attribution()
                .register(
                        FailureReporter.baseFileName(change.counterexample()),
                        ChangeText.headline(change),
                        new Attribution.CulpritQuery(
                                session, Symptom.ofChange(change), bisection, ChangeBlame::withCulprit));
        return () -> bisection.culprit().text();
    }

    /**
     * Finds the patches whose lines run in the last call of the change's example, or failing that in the whole program.
     * The example is the shortest that shows the change, so its last call is the likeliest cause.
     */
    private Hint likelyPatches(Change change) {
        Program example = change.program();
        int lastCall = example.calls().size();
        // Use a separate runner, so that these runs do not count towards the coverage of the series.
        try (Runner runner = new Runner(pair.patched().image())) {
            BitSet inLastCall = new BitSet();
            if (runner.pauseAfter(/* earlier= */ null, ProgramSlice.through(example, lastCall - 1))
                    .isPaused()) {
                runner.resume(example, /* unchecked= */ true)
                        .trace()
                        .code(lastCall, lastCall)
                        .addToAndReportGrowth(inLastCall);
            }
            Set<Integer> patches = patchesOf(inLastCall);
            if (!patches.isEmpty()) {
                return new Hint(patches, "in the last call");
            }
            Trace whole = runner.run(List.of(), change.counterexample().program(), /* profile= */ false)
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
