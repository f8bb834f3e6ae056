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

/** Registers behaviour changes for bisection. To save builds, it hints at the patches whose lines the example runs. */
record ChangeBlame(KernelPair pair) {
    /** The supplier names the patch. Call it only after {@link Attribution} has bisected. */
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

    /** The last call is the likeliest cause, because the example is the shortest program that shows the change. */
    private Hint likelyPatches(Change change) {
        Program example = change.program();
        int lastCall = example.calls().size();
        // Use a separate runner, so that these runs do not count towards the coverage of the series.
        try (Runner runner = new Runner(pair.patched().image())) {
            BitSet inLastCall = new BitSet();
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
