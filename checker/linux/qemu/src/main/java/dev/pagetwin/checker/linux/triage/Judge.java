package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.LeakDetector.CacheGrowth;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.FindingCoverage;
import dev.pagetwin.checker.linux.oracle.finding.PatchComparison;
import dev.pagetwin.checker.linux.oracle.finding.Retiming;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.triage.Attempt.Answer;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import dev.pagetwin.checker.linux.triage.Judgement.Known;
import dev.pagetwin.checker.linux.triage.Judgement.New;
import dev.pagetwin.checker.linux.triage.Judgement.Reason;
import dev.pagetwin.checker.linux.triage.Judgement.Rule;
import dev.pagetwin.checker.linux.triage.Judgement.Unconfirmed;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a patch is to blame for a {@link Finding}. It repeats the failure, tries the base, shrinks and tries
 * again, runs a {@link BaseInquiry}, and for a leak rules out a bounded cache. Without a base, it looks the failure up
 * in the baseline. Not thread-safe. The methods that run a kernel throw what {@link Runner} throws.
 */
public final class Judge {
    private static final Predicate<Finding> ACCEPT_EVERY_CANDIDATE = _ -> true;
    private static final Predicate<Finding> NEVER_GIVE_UP_EARLY = _ -> false;

    private static final int CACHE_FILLING_RUNS = 300;

    private final Runner patched;

    private final Capabilities kernel;

    /** Null if there is no base. */
    private final @Nullable BaseJudge baseJudge;

    private final BaseKnowledge baseBugs;
    private final Stop stop;
    private Consumer<String> progress = _ -> {};

    private final Set<Failure.Identity> falseLeaks = new HashSet<>();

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
        this.stop = stop;
        this.baseJudge = base == null ? null : new BaseJudge(base, changedCode);
    }

    public void reportProgressTo(Consumer<String> progressListener) {
        progress = progressListener;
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
        return baseJudge != null && baseJudge.mayHarm(finding);
    }

    /** A cheap check, without shrinking. Null if the failure needs {@link #judge}. */
    public @Nullable Known judgeIfPlainlyKnown(Finding unshrunk) {
        if (boundedCacheExplains(unshrunk)) {
            return new Known(unshrunk, Rule.BOUNDED_CACHE);
        }
        if (baseJudge == null) {
            return baseBugs.baselineAcceptsTitle(unshrunk.failure()) ? new Known(unshrunk, Rule.BASELINE) : null;
        }
        boolean baseFailsAlike = unshrunk.withoutEarlierPrograms().failsAlikeOn(baseJudge.base);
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
            baseJudge.checkUntriedTimings(judgement.finding(), log);
        }
        return new TriageResult(judgement, log);
    }

    private Judgement repeatAndJudge(Finding unshrunk, boolean shrink, List<Attempt> log) {
        if (unshrunk.failure().countsOnlyIfAbsentFromBase() && baseJudge != null) {
            // Released kernels sometimes fail to evict a page too, for example. Even repeating such a failure takes
            // both kernels.
            return new Regressions(patched, baseJudge.base, kernel, stop).judge(unshrunk, shrink, log);
        }
        Finding repeated = tryToRepeat(unshrunk);
        log.add(new Attempt.Repeat(repeated != null));
        if (repeated == null) {
            return judgeUnrepeatable(unshrunk);
        }
        Judgement judgement = judgeRepeatable(repeated, shrink, log);
        if (judgement instanceof New && fillsBoundedCache(judgement.finding())) {
            judgement = rejudgeBoundedCache(repeated, judgement.finding(), log);
        }
        // After an interrupt, "new" cannot be trusted: the skipped runs might have shown that the bug is known.
        return judgement instanceof New && stop.shouldStop()
                ? new Unconfirmed(judgement.finding(), Reason.INTERRUPTED)
                : judgement;
    }

    /** A bounded cache excuses the patch, unless shrinking has removed a real leak. */
    private Judgement rejudgeBoundedCache(Finding original, Finding shrunk, List<Attempt> log) {
        falseLeaks.add(original.failure().identity());
        return leaksBeforeShrinking(original, shrunk)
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

        Finding shrunk = shrink ? shrink(repeated, ACCEPT_EVERY_CANDIDATE, baseBugs::isInBaseline, log) : repeated;
        return baseBugs.isInBaseline(shrunk) ? new Known(shrunk, Rule.BASELINE) : new New(shrunk);
    }

    private Judgement judgeAgainstBase(BaseJudge onBase, Finding repeated, boolean shrink, List<Attempt> log) {
        if (onBase.failsAlikeAndLog(repeated, Question.SAME_PROGRAM, log)) {
            return onBase.excuseAsSameOnBase(repeated);
        }
        // If the base has the wrong value but not the crash that follows it, only the crash is new.
        Finding crash = new PatchComparison(patched, onBase.base).findNewCrash(repeated);
        if (crash != null) {
            return repeatAndJudge(crash, shrink, log);
        }
        return shrink ? onBase.shrinkAndInquire(repeated, log) : onBase.inquire(repeated, log);
    }

    private Finding shrink(
            Finding start, Predicate<Finding> isAcceptable, Predicate<Finding> looksKnown, List<Attempt> log) {
        showShrinking(start);
        Predicate<Finding> acceptAndShow = smaller -> {
            boolean accepted = isAcceptable.test(smaller);
            if (accepted) {
                showShrinking(smaller);
            }
            return accepted;
        };
        Finding shrunk = Shrinker.shrink(patched, kernel, stop, start, acceptAndShow, looksKnown);
        log.add(Attempt.Shrink.of(start, shrunk));
        return shrunk;
    }

    private void showShrinking(Finding smallest) {
        progress.accept("shrinking, " + Phrases.count(smallest.program().calls().size(), "call") + " left");
    }

    // A bounded cache is a slab cache that grows for many runs but then stops. To the leak check, which repeats a
    // program only a few times, it looks like a real leak.

    /**
     * Runs without races and injections: a real leak there stops growing once later runs miss the race or the error
     * path, and could pass for a bounded cache.
     */
    private boolean fillsBoundedCache(Finding finding) {
        Finding untimed = Retiming.withoutRacesAndInjections(finding);
        if (slabCacheGrowth(untimed) != CacheGrowth.STOPS) {
            return false;
        }
        boolean growsAtFirst = untimed.reproduceOn(patched) != null;
        return growsAtFirst;
    }

    /** Call this if the shrunk programs only fill a cache, since shrinking may have removed a real leak. */
    private boolean leaksBeforeShrinking(Finding original, Finding shrunk) {
        boolean isAlreadyMeasured = original.equals(Retiming.withoutRacesAndInjections(shrunk));
        return !isAlreadyMeasured && slabCacheGrowth(original) == CacheGrowth.CONTINUES;
    }

    /** Another program can really leak from the same slab cache, so the growth is measured again. */
    private boolean boundedCacheExplains(Finding leak) {
        return falseLeaks.contains(leak.failure().identity()) && slabCacheGrowth(leak) != CacheGrowth.CONTINUES;
    }

    /**
     * UNKNOWN for a primary counter too: a real leak of saved tags stops growing once the swap slots are reused, and
     * would pass for a bounded cache.
     */
    private CacheGrowth slabCacheGrowth(Finding finding) {
        LeakCounter counter = finding.failure().leakCounter();
        if (counter == null || !counter.isSlab() || counter.isPrimary()) {
            return CacheGrowth.UNKNOWN;
        }
        return patched.leakDetector(finding.programs()).growthAfter(counter, CACHE_FILLING_RUNS);
    }

    /**
     * Looks for a failure on the base: shrinks the programs, and tries the quick ways to settle the matter. A failure
     * that remains in doubt gets a slow {@link BaseInquiry}.
     */
    private final class BaseJudge {
        private static final int NO_VARIANTS = 0;
        private final Runner base;

        /** Empty if the patch's instructions are not known. */
        private final BitSet changedCode;

        /** Cached, since many failures shrink to the same program. */
        private final Map<Finding, TriageResult> inquiries = new HashMap<>();

        private final Set<Finding> harmfulWhenRetimed = new HashSet<>();

        BaseJudge(Runner base, BitSet changedCode) {
            this.base = base;
            this.changedCode = changedCode;
        }

        boolean failsAlikeAndLog(Finding finding, Question question, List<Attempt> log) {
            boolean fails = finding.failsAlikeOn(base);
            log.add(new Attempt.OnBase(question, NO_VARIANTS, fails ? Answer.FAILS : Answer.NOT_SHOWN));
            return fails;
        }

        Judgement shrinkAndInquire(Finding repeated, List<Attempt> log) {
            Finding shrunk = shrink(repeated, ACCEPT_EVERY_CANDIDATE, NEVER_GIVE_UP_EARLY, log);
            if (!failsAlikeAndLog(shrunk, Question.SHRUNK_PROGRAM, log)) {
                return inquire(shrunk, log);
            }
            boolean namesKernelFunction = shrunk.failure().source().hasKernelStack();
            if (namesKernelFunction && !runsChangedLines(shrunk)) {
                // Both kernels fail in the same function, without running a changed line. So the bug is old. The longer
                // program passed on the base only because its other calls hid the bug there.
                return excuseAsSameOnBase(shrunk);
            }
            // Shrinking may have turned the failure into another bug, which the base has. Start again, and keep only
            // the candidates that do not fail on the base. That is slower.
            rememberBugOfBase(shrunk.signature(), shrunk);
            Finding failingOnlyWithPatch =
                    shrink(repeated, candidate -> !candidate.failsAlikeOn(base), NEVER_GIVE_UP_EARLY, log);
            return inquire(failingOnlyWithPatch, log);
        }

        /** Skips the {@link BaseInquiry} if the base is known to have such a bug, and no changed line runs. */
        Judgement inquire(Finding finding, List<Attempt> log) {
            progress.accept("trying it on the base");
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
            DisputedFailure disputed = DisputedFailure.of(patched, base, kernel, baseBugs, finding);
            BaseInquiry inquiry = new BaseInquiry(disputed, stop);
            TriageResult result = inquiry.judge();
            if (inquiry.sawSecurityBugOfBase()) {
                harmfulWhenRetimed.add(finding);
            }
            return result;
        }

        /**
         * Whether the programs or the boot run an added line on the patched kernel, or a deleted line on the base. True
         * if {@link #changedCode} is empty.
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
         * If the kernel has crashed while the leak check read a file such as {@code /proc/slabinfo}, that read counts
         * too.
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

        /**
         * The signature lets us recognise the bug again. The example supplies calls that may trigger it on the base.
         */
        private void rememberBugOfBase(Signature signature, Finding example) {
            baseBugs.recordBugOfBase(signature);
            baseBugs.recordExampleProgram(example);
        }

        /**
         * A finding is <i>harmful</i> if its programs show a possible security bug of the base: they might work against
         * released kernels, and must stay private. Even programs that fail harmlessly on the patched kernel may crash
         * the base. {@code linux replay} tries other timings, so those must be harmless too.
         */
        boolean mayHarm(Finding finding) {
            return harmfulWhenRetimed.contains(finding) || showsSecurityBug(finding);
        }

        /**
         * Tries the timings of {@code linux replay} that {@code log} lacks. After an interrupt there is no time to
         * check, so the finding counts as harmful.
         */
        void checkUntriedTimings(Finding finding, List<Attempt> log) {
            boolean isAlreadyChecked = log.stream().anyMatch(BaseJudge::hasTriedAllTimings) && !stop.shouldStop();
            if (isAlreadyChecked || !Retiming.dependsOnTiming(finding)) {
                return;
            }
            boolean isHarmful = stop.shouldStop()
                    || Retiming.variants(base, finding, Retiming.DEFAULT_BUDGET)
                            .anyMatch(variant -> stop.shouldStop() || showsSecurityBug(variant));
            if (isHarmful) {
                harmfulWhenRetimed.add(finding);
            }
        }

        /** FAILS means that not all have run, since the runs stop at the first timing with which the base fails. */
        private static boolean hasTriedAllTimings(Attempt attempt) {
            return attempt instanceof Attempt.OnBase onBase
                    && onBase.question() == Question.OTHER_TIMING
                    && onBase.answer() != Answer.FAILS;
        }

        private boolean showsSecurityBug(Finding finding) {
            Failure onBase = finding.runOn(base, Runner.FEW_LEAK_READINGS).failure();
            if (onBase == null || onBase.kind() == Failure.Kind.LEAK) {
                return false;
            }
            // If the programs use a system call that the base does not have, wrong results on the base are to be
            // expected, and show no bug.
            return onBase.includesCrashOrBreach()
                    || (onBase.mayBeSecurityBug() && !baseBugs.baseLacksAFeatureFor(base, finding));
        }
    }
}
