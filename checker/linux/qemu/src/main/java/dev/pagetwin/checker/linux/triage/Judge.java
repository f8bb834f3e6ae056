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
 * Decides whether a kernel patch is to blame for a failure. The input is a {@link Finding}: the failure, with the test
 * programs that cause it. The result is {@link New} (the patch is to blame), {@link Known} or {@link Unconfirmed}.
 *
 * <p>The judge compares the patched kernel with the <i>base</i>, the kernel without the patch:
 *
 * <ol>
 *   <li>Repeat the failure on the patched kernel. If it does not repeat, it is unconfirmed, unless it is a known bug.
 *   <li>Run the same programs on the base. If the base fails in the same way, the failure is known.
 *   <li>Shrink the programs with the {@link Shrinker}, and try the base again.
 *   <li>Run variants of the programs on the base, for example with another timing ({@link BaseInquiry}). If none shows
 *       the bug, the failure is normally new.
 *   <li>For a leak, rule out a <i>bounded cache</i>: a slab cache that grows throughout the full leak check, but
 *       stops growing later.
 * </ol>
 *
 * <p>If there is no base, the runs on it are replaced by a lookup of the shrunk failure in the <i>baseline</i>, a file
 * that lists known bugs. If there is a base, a failure that counts only if the base does better goes to
 * {@link Regressions} instead of these steps.
 *
 * <p>Not thread-safe. The methods that run a kernel throw what {@link Runner} throws.
 */
public final class Judge {
    private final Runner patched;

    /** The features of the patched kernel. */
    private final Capabilities kernel;

    /** Carries out steps 2 to 4, which need the base; null if there is no base. */
    private final @Nullable BaseJudge baseJudge;

    /** The bugs that the baseline lists, and those that the base has shown. */
    private final BaseKnowledge baseBugs;

    private final BoundedCaches boundedCaches;
    private final TriageProgress progress;
    private final Stop stop;

    /**
     * Creates a judge.
     *
     * @param kernel the features of the patched kernel
     * @param base the kernel without the patch, or null
     * @param changedCode the kernel's instructions that come from the patch; empty if they are not known
     * @param baseline the known bugs. If there is a base, a repeatable failure is not excused just because it is
     *     listed here. The judge looks harder for it on the base, and excuses it without that search only if its
     *     programs run no changed line.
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

    /** Reports the judge's current activity to {@code progressListener}, for a progress line. */
    public void reportProgressTo(Consumer<String> progressListener) {
        progress.setListener(progressListener);
    }

    /**
     * Notes a failure that a search has seen on the base. If the patched kernel later fails in the same way, the
     * judge tries more variants on the base.
     */
    public void noteFailureOnBase(Finding finding) {
        baseBugs.recordExampleProgram(finding);
    }

    /** Returns the base's failures so far, which another judge can take in {@link #learnFromEarlierSearches}. */
    public BaseFailures baseFailures() {
        return baseBugs.failures();
    }

    /** Notes what the base has shown in earlier searches. */
    public void learnFromEarlierSearches(BaseFailures earlier) {
        earlier.confirmed().forEach(baseBugs::recordBugOfBase);
        earlier.examples().forEach(baseBugs::recordExampleProgram);
    }

    /** Whether the baseline lists a failure. */
    boolean isInBaseline(Finding finding) {
        return baseBugs.isInBaseline(finding);
    }

    /**
     * Whether the programs of a finding may show a security bug of the base. They might then work against released
     * kernels, and must stay private.
     */
    public boolean mayHarmBase(Finding finding) {
        return baseJudge != null && baseJudge.harmCheck().mayHarm(finding);
    }

    /**
     * A cheap first check, without shrinking. Returns the judgement if the failure is plainly known, or null if it
     * needs {@link #judge}.
     */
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
     * Whether a suspected leak is a false alarm of the short leak check, which watches the kernel's counters over a few
     * runs of a program. Most counters can also grow for a few runs on a correct kernel, as when a cache fills. For
     * such a counter, this method makes the full leak check, and returns true if that finds no leak.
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

    /** Confirms a failure, shrinks it if asked to, and compares the two kernels on the result. */
    public Judgement judge(Finding unshrunk, boolean shrink) {
        return triage(unshrunk, shrink).judgement();
    }

    /** Like {@link #judge}, but also returns the log of what was tried. */
    TriageResult triage(Finding unshrunk, boolean shrink) {
        List<Attempt> log = new ArrayList<>();
        Judgement judgement = repeatAndJudge(unshrunk, shrink, log);
        if (baseJudge != null && !(judgement instanceof Known)) {
            // Before the programs are published, check that no other timing makes them show a security bug of the base.
            baseJudge.harmCheck().checkUntriedTimings(judgement.finding(), log);
        }
        return new TriageResult(judgement, log);
    }

    /** Carries out the steps in the class comment, and appends each attempt to {@code log}. */
    private Judgement repeatAndJudge(Finding unshrunk, boolean shrink, List<Attempt> log) {
        if (unshrunk.failure().countsOnlyIfAbsentFromBase() && baseJudge != null) {
            // An example is a page that reclaim did not evict. Released kernels sometimes do that too, so it is a
            // failure only if the base does better. Even repeating it takes both kernels, which Regressions does.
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

    /**
     * Judges a leak whose shrunk program only fills a bounded cache. That excuses the patch, unless shrinking has
     * removed a real leak. In that case the original program is judged again, without shrinking.
     */
    private Judgement rejudgeBoundedCache(Finding original, Finding shrunk, List<Attempt> log) {
        boundedCaches.rememberCacheAsBounded(original);
        return boundedCaches.leaksBeforeShrinking(original, shrunk)
                ? judgeRepeatable(original, /* shrink= */ false, log)
                : new Known(shrunk, Rule.BOUNDED_CACHE);
    }

    /**
     * Runs the failing program again: first alone, and if that passes, after the programs that preceded it. Returns the
     * repeated finding, or null if the failure does not repeat.
     */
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

    /** Judges a failure that repeats when there is no base: it is known if the baseline lists it, and else new. */
    private Judgement judgeAgainstBaseline(Finding repeated, boolean shrink, List<Attempt> log) {
        ReportingShrinker shrinker = new ReportingShrinker(patched, kernel, stop, progress);
        Finding shrunk = shrink
                ? shrinker.shrink(repeated, ReportingShrinker.ACCEPT_EVERY_CANDIDATE, baseBugs::isInBaseline, log)
                : repeated;
        return baseBugs.isInBaseline(shrunk) ? new Known(shrunk, Rule.BASELINE) : new New(shrunk);
    }

    /** Judges a failure that repeats, by running it on the base before and after shrinking. */
    private Judgement judgeAgainstBase(BaseJudge onBase, Finding repeated, boolean shrink, List<Attempt> log) {
        if (onBase.failsAlikeAndLog(repeated, Question.SAME_PROGRAM, log)) {
            return onBase.excuseAsSameOnBase(repeated);
        }
        // The failure may be a wrong value that is followed by a crash. If the base has the wrong value but does not
        // crash, only the crash is new. Judge that crash instead.
        Finding crash = new PatchComparison(patched, onBase.base()).findNewCrash(repeated);
        if (crash != null) {
            return repeatAndJudge(crash, shrink, log);
        }
        return shrink ? onBase.shrinkAndInquire(repeated, log) : onBase.inquire(repeated, log);
    }
}
