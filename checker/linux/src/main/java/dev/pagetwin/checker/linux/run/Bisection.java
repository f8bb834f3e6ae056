package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Timing;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.patch.Culprit;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.triage.compare.Change;
import java.util.function.Predicate;

/** Finds the first patch of a series that causes something, by building and booting the kernel after each patch. */
record Bisection(Session session) {
    /** The first patch with which a program has its failure. */
    Culprit ofFailure(Finding finding) {
        return first(Verdict.SKIP, runner -> {
            // The program may also meet an unrelated bug of the base.
            Timing.Replay replay = Timing.replay(runner, finding);
            return Regression.shownBy(replay.exact(), finding.failure())
                    || replay.failures().stream()
                            .anyMatch(found -> found.failure().sameAs(finding.failure()));
        });
    }

    /** The first patch with which an observable no longer has the value of the base. */
    Culprit ofChange(Change change) {
        String onBase = change.difference().was();
        return first(Verdict.SKIP, runner -> !onBase.equals(Change.valueOn(runner.image(), change.counterexample())));
    }

    /** The first patch with which the kernel crashes before any test. */
    Culprit ofBootCrash() {
        return first(Verdict.FAIL, runner -> {
            FeatureProbe.features(runner);
            return false;
        });
    }

    /** The first patch with which a feature differs from the base's. */
    Culprit ofFeature(TestResult difference, Capabilities base) {
        return first(
                Verdict.SKIP,
                runner -> PatchVerdict.atBoot(difference, base, FeatureProbe.features(runner)) == Verdict.FAIL);
    }

    private Culprit first(Verdict ifBootCrashes, Predicate<Runner> fails) {
        Series series = session.series();
        KernelBuilder builder = session.kernels().builder();
        return PatchVerdict.firstFailing(series.patches(), patch -> {
            try (Runner runner = new Runner(session.vm(builder.build(series, patch.after())))) {
                return fails.test(runner) ? Verdict.FAIL : Verdict.PASS;
            } catch (Runner.Crash crash) {
                return ifBootCrashes;
            } catch (BadInput | Unsupported | GuestException e) {
                return Verdict.SKIP;
            }
        });
    }
}
