package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.run.KernelFailures;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.linux.report.SearchReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.series.patch.Bisection;
import dev.pagetwin.checker.linux.series.patch.Bisection.Hint;
import dev.pagetwin.checker.linux.series.patch.Culprit;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Ties the behaviour changes of one session to the series. */
record ChangeBlame(KernelPair pair) {
    /** Asks for the patch that causes a change. The returned answer is complete once {@link Attribution} has run. */
    Supplier<String> ask(Change change) {
        Session session = pair.session();
        Hint hint = session.series().patches().size() == 1 ? Hint.NONE : hint(change);
        Bisection bisection = new Bisection(session.series().patches(), hint);
        session.attribution()
                .ask(
                        KernelFailures.name(change.counterexample()),
                        SearchReport.headline(change),
                        new Attribution.Question(session, Symptom.ofChange(change), bisection, ChangeBlame::explain));
        return () -> bisection.culprit().text();
    }

    /** The example is the shortest that shows the change, so its last call is the likeliest cause. */
    private Hint hint(Change change) {
        Program example = change.program();
        int last = example.calls().size();
        // A runner of its own, since these runs do not count as tests of the series.
        try (Runner runner = new Runner(pair.patched().image())) {
            BitSet inLastCall = new BitSet();
            if (runner.pauseAfter(null, ProgramSlice.through(example, last - 1)).paused()) {
                runner.resume(example, /* unchecked= */ true)
                        .trace()
                        .code(last, last)
                        .addTo(inLastCall);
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
                    .detail(Topic.SKIPPED, "the lines that ran in a behaviour change: " + e.getMessage());
            return Hint.NONE;
        }
    }

    private Set<Integer> patchesOf(BitSet executed) {
        return pair.coverage().lines(executed).patchesThatRan(pair.session().series());
    }

    private static TestResult explain(TestResult test, Culprit culprit) {
        List<String> lines = Wrap.words("  patch: ", Output.oneLine(culprit.text()));
        return test.withDetail(test.detail() + "\n" + String.join("\n", lines));
    }
}
