package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.FindingCoverage;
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
import java.util.function.Predicate;

/**
 * Looks for a failure on the base, for a {@link Judge}: shrinks the programs, and tries the quick ways to settle the
 * matter. A failure that remains in doubt gets a slow {@link BaseInquiry}.
 */
final class BaseJudge {
    private static final int NO_VARIANTS = 0;

    private final Runner patched;
    private final Runner base;

    private final Capabilities patchedFeatures;

    /** Empty if the patch's instructions are not known. */
    private final BitSet changedCode;

    private final BaseKnowledge baseBugs;
    private final ReportingShrinker shrinker;
    private final TriageProgress progress;
    private final Stop stop;
    private final BaseHarmCheck harmCheck;

    /** Cached, since many failures shrink to the same program. */
    private final Map<Finding, TriageResult> inquiries = new HashMap<>();

    BaseJudge(
            Runner patched,
            Runner base,
            Capabilities patchedFeatures,
            BitSet changedCode,
            BaseKnowledge baseBugs,
            TriageProgress progress,
            Stop stop) {
        this.patched = patched;
        this.base = base;
        this.patchedFeatures = patchedFeatures;
        this.changedCode = changedCode;
        this.baseBugs = baseBugs;
        this.shrinker = new ReportingShrinker(patched, patchedFeatures, stop, progress);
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

    boolean failsAlikeAndLog(Finding finding, Question question, List<Attempt> log) {
        boolean fails = finding.failsAlikeOn(base);
        log.add(new Attempt.OnBase(question, NO_VARIANTS, fails ? Answer.FAILS : Answer.NOT_SHOWN));
        return fails;
    }

    Judgement shrinkAndInquire(Finding repeated, List<Attempt> log) {
        Finding shrunk = shrink(repeated, ReportingShrinker.ACCEPT_EVERY_CANDIDATE, log);
        if (!failsAlikeAndLog(shrunk, Question.SHRUNK_PROGRAM, log)) {
            return inquire(shrunk, log);
        }
        boolean namesKernelFunction = shrunk.failure().source().hasKernelStack();
        if (namesKernelFunction && !runsChangedLines(shrunk)) {
            // Both kernels fail in the same function, without running a changed line. So the bug is old. The longer
            // program passed on the base only because its other calls hid the bug there.
            return excuseAsSameOnBase(shrunk);
        }
        // Shrinking may have turned the failure into another bug, which the base has. Start again, and keep only the
        // candidates that do not fail on the base. That is slower.
        rememberBugOfBase(shrunk.signature(), shrunk);
        Finding failingOnlyWithPatch = shrink(repeated, candidate -> !candidate.failsAlikeOn(base), log);
        return inquire(failingOnlyWithPatch, log);
    }

    private Finding shrink(Finding finding, Predicate<Finding> isAcceptable, List<Attempt> log) {
        return shrinker.shrink(finding, isAcceptable, ReportingShrinker.NEVER_GIVE_UP_EARLY, log);
    }

    /** Skips the {@link BaseInquiry} if the base is known to have such a bug, and no changed line runs. */
    Judgement inquire(Finding finding, List<Attempt> log) {
        progress.showTryingBase();
        if (stop.shouldStop()) {
            return new Unconfirmed(finding, Reason.INTERRUPTED);
        }
        if (baseBugs.hasBugCovering(finding) && !runsChangedLines(finding.withoutCallsAfterFailure())) {
            baseBugs.recordBugOfBase(Signature.of(finding.failure()));
            return new Known(finding, Rule.NO_CHANGED_CODE);
        }
        TriageResult result = inquiries.computeIfAbsent(finding, _ -> runInquiry(finding));
        log.addAll(result.attempts());
        return result.judgement();
    }

    private TriageResult runInquiry(Finding finding) {
        DisputedFailure disputed = DisputedFailure.of(patched, base, patchedFeatures, baseBugs, finding);
        BaseInquiry inquiry = new BaseInquiry(disputed, stop);
        TriageResult result = inquiry.judge();
        if (inquiry.sawSecurityBugOfBase()) {
            harmCheck.noteHarmfulWhenRetimed(finding);
        }
        return result;
    }

    /**
     * Whether the programs or the boot run an added line on the patched kernel, or a deleted line on the base. True if
     * {@link #changedCode} is empty.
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
     * If the kernel has crashed while the leak check read a file such as {@code /proc/slabinfo}, that read counts too.
     */
    private static boolean executes(Runner runner, Finding finding, BitSet code) {
        if (runner.coverageOf(finding.programs()).intersects(code)) {
            return true;
        }
        boolean crashesInCounterRead = finding.failure().counterFile() != null;
        return crashesInCounterRead
                && new FindingCoverage(finding).ofLastProgram(runner).intersects(code);
    }

    Known excuseAsSameOnBase(Finding finding) {
        rememberBugOfBase(Signature.of(finding.failure()), finding);
        return new Known(finding, Rule.SAME_ON_BASE);
    }

    /** The signature lets us recognise the bug again. The example supplies calls that may trigger it on the base. */
    private void rememberBugOfBase(Signature signature, Finding example) {
        baseBugs.recordBugOfBase(signature);
        baseBugs.recordExampleProgram(example);
    }
}
