package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.PatchComparison;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import dev.pagetwin.checker.linux.triage.Judgement.Known;
import dev.pagetwin.checker.linux.triage.Judgement.New;
import dev.pagetwin.checker.linux.triage.Judgement.Reason;
import dev.pagetwin.checker.linux.triage.Judgement.Rule;
import dev.pagetwin.checker.linux.triage.Judgement.Unconfirmed;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a patch is to blame for a {@link Finding}. It repeats the failure, tries the base, shrinks and tries
 * again, runs a {@link BaseInquiry}, and for a leak rules out a bounded cache. Without a base, it looks the failure up
 * in the baseline. Not thread-safe. The methods that run a kernel throw what {@link Runner} throws.
 */
public final class Judge {
    private final Runner patched;

    private final Capabilities kernel;

    /** Null if there is no base. */
    private final @Nullable BaseJudge baseJudge;

    private final BaseKnowledge baseBugs;

    private final BoundedCaches boundedCaches;
    private final TriageProgress progress;
    private final Stop stop;

    /**
     * {@code changedCode} is empty if the patch's instructions are not known. With a base, the {@code baseline} does
     * not excuse a repeatable failure that runs a changed line: the judge only looks harder for it on the base.
     */
    public Judge(
            Runner patched,
            Capabilities kernel,
            @Nullable Runner base,
            BitSet changedCode,
            List<Signature> baseline,
            Stop stop) {
        this.patched = patched;
        this.kernel = kernel;
        this.baseBugs = new BaseKnowledge(baseline);
        this.progress = new TriageProgress();
        this.baseJudge =
                base == null ? null : new BaseJudge(patched, base, kernel, changedCode, baseBugs, progress, stop);
        this.boundedCaches = new BoundedCaches(patched);
        this.stop = stop;
    }

    public void reportProgressTo(Consumer<String> progressListener) {
        progress.setListener(progressListener);
    }

    /** If the patched kernel later fails in the same way, the judge tries more variants on the base. */
    public void noteFailureOnBase(Finding finding) {
        baseBugs.recordExampleProgram(finding);
    }

    public BaseFailures baseFailures() {
        return baseBugs.failures();
    }

    public void learnFromEarlierSearches(BaseFailures earlier) {
        earlier.confirmed().forEach(baseBugs::recordBugOfBase);
        earlier.examples().forEach(baseBugs::recordExampleProgram);
    }

    boolean isInBaseline(Finding finding) {
        return baseBugs.isInBaseline(finding);
    }

    /** Programs that may show a security bug of the base might work against released kernels, and must stay private. */
    public boolean mayHarmBase(Finding finding) {
        return baseJudge != null && baseJudge.harmCheck().mayHarm(finding);
    }

    /** A cheap check, without shrinking. Null if the failure needs {@link #judge}. */
    public @Nullable Known judgeIfPlainlyKnown(Finding unshrunk) {
        if (boundedCaches.explainsLeak(unshrunk)) {
            return new Known(unshrunk, Rule.BOUNDED_CACHE);
        }
        if (baseJudge == null) {
            return baseBugs.baselineAcceptsTitle(unshrunk.failure()) ? new Known(unshrunk, Rule.BASELINE) : null;
        }
        boolean baseFailsAlike = unshrunk.withoutEarlierPrograms().failsAlikeOn(baseJudge.base());
        return baseFailsAlike ? baseJudge.excuseAsSameOnBase(unshrunk) : null;
    }

    /**
     * Most counters can grow for a few runs on a correct kernel, as when a cache fills. For those, this makes the full
     * leak check.
     */
    public boolean isFalseAlarmOfLeakCheck(Finding unshrunk) {
        Failure failure = unshrunk.failure();
        if (failure.kind() != Failure.Kind.LEAK) {
            return false;
        }
        LeakCounter counter = failure.leakCounter();
        // A saved leak may name an unknown counter, which is assumed to need repetition.
        boolean needsRepetition = counter == null || counter.needsRepetition();
        return needsRepetition && unshrunk.reproduceOn(patched) == null;
    }

    public Judgement judge(Finding unshrunk, boolean shrink) {
        return triage(unshrunk, shrink).judgement();
    }

    TriageResult triage(Finding unshrunk, boolean shrink) {
        List<Attempt> log = new ArrayList<>();
        Judgement judgement = repeatAndJudge(unshrunk, shrink, log);
        if (baseJudge != null && !(judgement instanceof Known)) {
            // Before the programs are published, check that no other timing makes them show a security bug of the base.
            baseJudge.harmCheck().checkUntriedTimings(judgement.finding(), log);
        }
        return new TriageResult(judgement, log);
    }

    private Judgement repeatAndJudge(Finding unshrunk, boolean shrink, List<Attempt> log) {
        if (unshrunk.failure().countsOnlyIfAbsentFromBase() && baseJudge != null) {
            // Released kernels sometimes fail to evict a page too, for example. Even repeating such a failure takes
            // both kernels.
            return new Regressions(patched, baseJudge.base(), kernel, stop).judge(unshrunk, shrink, log);
        }
        Finding repeated = tryToRepeat(unshrunk);
        log.add(new Attempt.Repeat(repeated != null));
        if (repeated == null) {
            return judgeUnrepeatable(unshrunk);
        }
        Judgement judgement = judgeRepeatable(repeated, shrink, log);
        if (judgement instanceof New && boundedCaches.fillsBoundedCache(judgement.finding())) {
            judgement = rejudgeBoundedCache(repeated, judgement.finding(), log);
        }
        // After an interrupt, "new" cannot be trusted: the skipped runs might have shown that the bug is known.
        return judgement instanceof New && stop.shouldStop()
                ? new Unconfirmed(judgement.finding(), Reason.INTERRUPTED)
                : judgement;
    }

    /** A bounded cache excuses the patch, unless shrinking has removed a real leak. */
    private Judgement rejudgeBoundedCache(Finding original, Finding shrunk, List<Attempt> log) {
        boundedCaches.rememberCacheAsBounded(original);
        return boundedCaches.leaksBeforeShrinking(original, shrunk)
                ? judgeRepeatable(original, /* shrink= */ false, log)
                : new Known(shrunk, Rule.BOUNDED_CACHE);
    }

    /** Runs the program alone, and then after the earlier ones. Null if the failure does not repeat. */
    private @Nullable Finding tryToRepeat(Finding unshrunk) {
        Finding alone = unshrunk.withoutEarlierPrograms().reproduceOn(patched);
        if (alone != null || unshrunk.earlier().isEmpty()) {
            return alone;
        }
        return unshrunk.reproduceOn(patched);
    }

    private Judgement judgeUnrepeatable(Finding unshrunk) {
        if (!baseBugs.hasBugCovering(unshrunk)) {
            return new Unconfirmed(unshrunk, Reason.DOES_NOT_REPEAT);
        }
        return new Known(unshrunk, baseJudge == null ? Rule.BASELINE : Rule.KNOWN_AND_UNREPEATABLE);
    }

    private Judgement judgeRepeatable(Finding repeated, boolean shrink, List<Attempt> log) {
        return baseJudge == null
                ? judgeAgainstBaseline(repeated, shrink, log)
                : judgeAgainstBase(baseJudge, repeated, shrink, log);
    }

    private Judgement judgeAgainstBaseline(Finding repeated, boolean shrink, List<Attempt> log) {
        ReportingShrinker shrinker = new ReportingShrinker(patched, kernel, stop, progress);
        Finding shrunk = shrink
                ? shrinker.shrink(repeated, ReportingShrinker.ACCEPT_EVERY_CANDIDATE, baseBugs::isInBaseline, log)
                : repeated;
        return baseBugs.isInBaseline(shrunk) ? new Known(shrunk, Rule.BASELINE) : new New(shrunk);
    }

    private Judgement judgeAgainstBase(BaseJudge onBase, Finding repeated, boolean shrink, List<Attempt> log) {
        if (onBase.failsAlikeAndLog(repeated, Question.SAME_PROGRAM, log)) {
            return onBase.excuseAsSameOnBase(repeated);
        }
        // If the base has the wrong value but not the crash that follows it, only the crash is new.
        Finding crash = new PatchComparison(patched, onBase.base()).findNewCrash(repeated);
        if (crash != null) {
            return repeatAndJudge(crash, shrink, log);
        }
        return shrink ? onBase.shrinkAndInquire(repeated, log) : onBase.inquire(repeated, log);
    }
}
