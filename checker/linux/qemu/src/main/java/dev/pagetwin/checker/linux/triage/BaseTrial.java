package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.triage.Attempt.Answer;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import dev.pagetwin.checker.linux.triage.Judgement.Known;
import dev.pagetwin.checker.linux.triage.Judgement.Reason;
import dev.pagetwin.checker.linux.triage.Judgement.Rule;
import dev.pagetwin.checker.linux.triage.Judgement.Unconfirmed;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The part of a {@link Judge}'s work that needs the base, the kernel without the patch. It takes a failure that repeats
 * on the patched kernel, shrinks it, and looks for it on the base. Each bug that the base shows is remembered in the
 * {@link BaseKnowledge}.
 */
final class BaseTrial {
    private final Runner patched;
    private final Runner base;

    /** The features of the patched kernel. */
    private final Capabilities kernel;

    /** The instructions of the patched kernel that come from the patch; empty if they are not known. */
    private final BitSet changedCode;

    private final BaseKnowledge baseBugs;
    private final ReportingShrinker shrinker;
    private final TriageProgress progress;
    private final Stop stop;
    private final BaseHarmCheck harmCheck;

    /** Caches the result of each {@link BaseInquiry}, since many failures shrink to the same program. */
    private final Map<Finding, TriageResult> inquiries = new HashMap<>();

    BaseTrial(
            Runner patched,
            Runner base,
            Capabilities kernel,
            BitSet changedCode,
            BaseKnowledge baseBugs,
            TriageProgress progress,
            Stop stop) {
        this.patched = patched;
        this.base = base;
        this.kernel = kernel;
        this.changedCode = changedCode;
        this.baseBugs = baseBugs;
        this.shrinker = new ReportingShrinker(patched, kernel, stop, progress);
        this.progress = progress;
        this.stop = stop;
        this.harmCheck = new BaseHarmCheck(base, baseBugs, stop);
    }

    Runner base() {
        return base;
    }

    BaseHarmCheck harmCheck() {
        return harmCheck;
    }

    /** Whether the base has the same failure. Logs the result as the answer to {@code question}. */
    boolean failsAlikeAndLog(Finding finding, Question question, List<Attempt> log) {
        boolean fails = finding.failsAlikeOn(base);
        log.add(new Attempt.OnBase(question, /* variants= */ 0, fails ? Answer.FAILS : Answer.NOT_SHOWN));
        return fails;
    }

    /** Shrinks a failure that the base does not show with the same programs, and judges the shrunk programs. */
    Judgement shrinkAndInquire(Finding repeated, List<Attempt> log) {
        Finding shrunk = shrinker.shrink(
                repeated, ReportingShrinker.ACCEPT_EVERY_CANDIDATE, ReportingShrinker.NONE_LOOKS_KNOWN, log);
        if (failsAlikeAndLog(shrunk, Question.SHRUNK_PROGRAM, log)) {
            if (shrunk.failure().source().hasKernelStack() && !runsChangedLines(shrunk)) {
                // This failure names a kernel function, as a crash does, and the shrunk program causes it on both
                // kernels without running any changed line. So the bug is old. The longer program has passed on the
                // base only because its other calls hid the bug there.
                return sameOnBase(shrunk);
            }
            // Shrinking has turned the failure into a bug that the base has too. Shrink again, and this time reject
            // each candidate that fails on the base. That is slower.
            baseBugs.noteSeenOnBase(shrunk.signature());
            baseBugs.addExample(shrunk);
            shrunk = shrinker.shrink(
                    repeated, next -> !next.failsAlikeOn(base), ReportingShrinker.NONE_LOOKS_KNOWN, log);
        }
        return inquire(shrunk, log);
    }

    /** Tries variants on the base, unless the failure is a known bug and its programs never run the patch. */
    Judgement inquire(Finding finding, List<Attempt> log) {
        progress.showTryingBase();
        if (stop.shouldStop()) {
            return new Unconfirmed(finding, Reason.INTERRUPTED);
        }
        if (baseBugs.hasBugCovering(finding) && !runsChangedLines(finding.withoutCallsAfterFailure())) {
            baseBugs.noteSeenOnBase(Signature.of(finding.failure()));
            return new Known(finding, Rule.NO_CHANGED_CODE);
        }
        TriageResult result = inquiries.computeIfAbsent(finding, key -> runInquiry(finding));
        log.addAll(result.attempts());
        return result.judgement();
    }

    /** Runs a {@link BaseInquiry}, and notes if it has found a timing that harms the base. */
    private TriageResult runInquiry(Finding finding) {
        BaseInquiry inquiry = new BaseInquiry(DisputedFailure.of(patched, base, kernel, baseBugs, finding), stop);
        TriageResult result = inquiry.judge();
        if (inquiry.timingHarmsBase()) {
            harmCheck.noteHarmfulWhenRetimed(finding);
        }
        return result;
    }

    /**
     * Whether the programs run an added line on the patched kernel, or a deleted line on the base. True if the changed
     * lines are not known.
     */
    private boolean runsChangedLines(Finding finding) {
        if (changedCode.isEmpty() || executes(patched, finding, changedCode)) {
            return true;
        }
        // In the base's image, the changed code is the code of the lines that the patch deletes.
        BitSet deletedCode = base.image().changedCode();
        return !deletedCode.isEmpty() && executes(base, finding, deletedCode);
    }

    /**
     * Whether the programs execute any of this code. If the kernel crashes later, while a leak counter is read, the
     * code of that read counts too.
     */
    private static boolean executes(Runner runner, Finding finding, BitSet code) {
        if (runner.coverageOf(finding.programs()).intersects(code)) {
            return true;
        }
        boolean crashesInCounterRead = finding.failure().counterFile() != null;
        return crashesInCounterRead && finding.coverageOn(runner).intersects(code);
    }

    /** Records that the base has a failure, and returns the judgement that says so. */
    Known sameOnBase(Finding finding) {
        baseBugs.noteSeenOnBase(Signature.of(finding.failure()));
        baseBugs.addExample(finding);
        return new Known(finding, Rule.SAME_ON_BASE);
    }
}
