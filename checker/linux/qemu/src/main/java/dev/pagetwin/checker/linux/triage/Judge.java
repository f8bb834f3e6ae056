package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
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
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a patch is to blame for a failure that a search has found. The <i>base</i> is the kernel without the
 * patch, and the <i>baseline</i> is a file that lists known bugs. The steps are:
 *
 * <ol>
 *   <li>Repeat the failure from the initial state. If it does not repeat, it is unconfirmed, unless it is a known bug.
 *   <li>Run the same programs on the base. If the base fails in the same way, the failure is known.
 *   <li>Shrink the programs with the {@link Shrinker}, and try the base again.
 *   <li>Try variants of the programs on the base, in a {@link BaseInquiry}. If none shows the bug, it is new.
 *   <li>For a leak, check that it is not just a slab cache that grows for many runs and then stops.
 * </ol>
 *
 * <p>Without a base, the shrunk failure is only looked up in the baseline. Some failures count only if the base behaves
 * differently, so that repeating them takes both kernels. These go to {@link Regressions} instead.
 *
 * <p>Not thread-safe. The methods that run a kernel throw what {@link Runner} throws.
 */
public final class Judge {
    private static final Predicate<Finding> ACCEPT_EVERY_CANDIDATE = finding -> true;
    private static final Predicate<Finding> NONE_LOOKS_KNOWN = finding -> false;

    private final Runner patched;

    /** The features of the patched kernel. */
    private final Capabilities kernel;

    /** The kernel without the patch, or null if there is none. */
    private final @Nullable Runner base;

    /** The instructions of the patched kernel that come from the patch; empty if they are not known. */
    private final BitSet changedCode;

    private final BaseKnowledge baseBugs;
    private final Stop stop;
    private final BoundedCaches boundedCaches;
    private final BaseHarmCheck harmCheck;

    /** Caches the result of each {@link BaseInquiry}, since many failures shrink to the same program. */
    private final Map<Finding, TriageResult> inquiries = new HashMap<>();

    private Consumer<String> progressListener = activity -> {};

    /**
     * Creates a judge.
     *
     * @param kernel the features of the kernel under test
     * @param base the kernel without the patch, or null
     * @param changedCode the instructions of the patch; empty if they are not known
     * @param baseline the known bugs. With a base, a listed bug does not by itself excuse a failure that repeats. It
     *     only makes the judge look harder for the failure on the base.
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
        this.base = base;
        this.changedCode = changedCode;
        BaseKnowledge knowledge = new BaseKnowledge(baseline);
        this.baseBugs = knowledge;
        this.stop = stop;
        this.boundedCaches = new BoundedCaches(patched, kernel);
        this.harmCheck = new BaseHarmCheck(knowledge, stop);
    }

    /** Reports the judge's current activity to {@code progressListener}, for a progress line. */
    public void reportProgressTo(Consumer<String> progressListener) {
        this.progressListener = progressListener;
    }

    /**
     * Notes a failure that a search has seen on the base. If the patched kernel later fails with the same title, the
     * judge tries more variants on the base.
     */
    public void noteFailureOnBase(Finding finding) {
        baseBugs.addExample(finding);
    }

    /** The base's failures so far, for the judge of a further search. */
    public BaseFailures baseFailures() {
        return baseBugs.failures();
    }

    /** Notes what the base has shown in earlier searches. */
    public void learnFromEarlierSearches(BaseFailures earlier) {
        earlier.confirmed().forEach(baseBugs::noteSeenOnBase);
        earlier.examples().forEach(baseBugs::addExample);
    }

    /** Whether the baseline covers a failure. */
    boolean isInBaseline(Finding finding) {
        return baseBugs.isInBaseline(finding);
    }

    /**
     * Whether the programs of a finding may show a security bug of the base. They might then work against released
     * kernels, and must stay private.
     */
    public boolean mayHarmBase(Finding finding) {
        Runner unpatched = base;
        return unpatched != null && harmCheck.mayHarm(unpatched, finding);
    }

    /**
     * A cheap first check, without shrinking. Returns the judgement if the failure is plainly known, or null if it
     * needs {@link #judge}.
     */
    public @Nullable Known judgeIfPlainlyKnown(Finding unshrunk) {
        if (boundedCaches.explainsLeak(unshrunk)) {
            return new Known(unshrunk, Rule.BOUNDED_CACHE);
        }
        Runner unpatched = base;
        if (unpatched == null) {
            return baseBugs.baselineAcceptsTitle(unshrunk.failure()) ? new Known(unshrunk, Rule.BASELINE) : null;
        }
        return unshrunk.alone().failsAlikeOn(unpatched) ? sameOnBase(unshrunk) : null;
    }

    /**
     * Whether a suspected leak is only a cache that was filling, and so no failure. The search has seen a kernel
     * counter grow over a few runs. It is a cache if that counter includes caches, and the full leak check, which makes
     * more runs, finds no leak.
     */
    public boolean isOnlyFillingCache(Finding unshrunk) {
        return unshrunk.failure().kind() == Failure.Kind.LEAK
                && LeakCounter.holdsCaches(unshrunk.failure().subject())
                && unshrunk.repeatedOn(patched) == null;
    }

    /** Confirms a failure, shrinks it if asked to, and compares the two kernels on the result. */
    public Judgement judge(Finding unshrunk, boolean shrink) {
        return triage(unshrunk, shrink).judgement();
    }

    /** Like {@link #judge}, but also returns the log of what was tried. */
    TriageResult triage(Finding unshrunk, boolean shrink) {
        List<Attempt> log = new ArrayList<>();
        Judgement judgement = decide(unshrunk, shrink, log);
        Runner unpatched = base;
        if (unpatched != null && !(judgement instanceof Known)) {
            harmCheck.checkUntriedTimings(unpatched, judgement.finding(), log);
        }
        return new TriageResult(judgement, log);
    }

    /** Carries out the steps in the class comment, and appends each attempt to {@code log}. */
    private Judgement decide(Finding unshrunk, boolean shrink, List<Attempt> log) {
        Runner unpatched = base;
        if (unshrunk.failure().isRelativeToBase() && unpatched != null) {
            return new Regressions(patched, unpatched, kernel, stop).judge(unshrunk, shrink, log);
        }
        Finding repeated = tryToRepeat(unshrunk);
        log.add(new Attempt.Repeat(repeated != null));
        if (repeated == null) {
            return judgeUnrepeatable(unshrunk);
        }
        Judgement judgement = compareWithKnownBugs(repeated, shrink, log);
        if (judgement instanceof New && boundedCaches.fillsBoundedCache(judgement.finding())) {
            boundedCaches.remember(repeated);
            if (!boundedCaches.leaksBeforeShrinking(repeated, judgement.finding())) {
                return new Known(judgement.finding(), Rule.BOUNDED_CACHE);
            }
            // The shrunk program only fills the cache, but the original program really leaks from it. So judge the
            // original program, without shrinking.
            judgement = compareWithKnownBugs(repeated, /* shrink= */ false, log);
        }
        // Work that was cut short may have stopped before it showed the bug to be a known one.
        return judgement instanceof New && stop.shouldStop()
                ? new Unconfirmed(judgement.finding(), Reason.INTERRUPTED)
                : judgement;
    }

    /**
     * Runs the failing program again: first alone, and if that passes, after the programs that preceded it. Returns the
     * repeated finding, or null if the failure does not repeat.
     */
    private @Nullable Finding tryToRepeat(Finding unshrunk) {
        Finding alone = unshrunk.alone().repeatedOn(patched);
        if (alone != null || unshrunk.earlier().isEmpty()) {
            return alone;
        }
        return unshrunk.repeatedOn(patched);
    }

    private Judgement judgeUnrepeatable(Finding unshrunk) {
        if (!baseBugs.hasBugCovering(unshrunk)) {
            return new Unconfirmed(unshrunk, Reason.DOES_NOT_REPEAT);
        }
        return new Known(unshrunk, base == null ? Rule.BASELINE : Rule.KNOWN_AND_UNREPEATABLE);
    }

    /** Judges a failure that repeats: against the base if there is one, and else against the baseline. */
    private Judgement compareWithKnownBugs(Finding repeated, boolean shrink, List<Attempt> log) {
        Runner unpatched = base;
        return unpatched == null ? judgeAgainstBaseline(repeated, shrink, log) : judgeAgainstBase(unpatched, repeated, shrink, log);
    }

    /** Judges a failure that repeats when there is no base: it is known if the baseline lists it, and else new. */
    private Judgement judgeAgainstBaseline(Finding repeated, boolean shrink, List<Attempt> log) {
        Finding shrunk = shrink ? shrink(repeated, ACCEPT_EVERY_CANDIDATE, baseBugs::isInBaseline, log) : repeated;
        return baseBugs.isInBaseline(shrunk) ? new Known(shrunk, Rule.BASELINE) : new New(shrunk);
    }

    /** Judges a failure that repeats, by running it on the base before and after shrinking. */
    private Judgement judgeAgainstBase(Runner unpatched, Finding repeated, boolean shrink, List<Attempt> log) {
        if (failsAlikeAndLog(unpatched, repeated, Question.SAME_PROGRAM, log)) {
            return sameOnBase(repeated);
        }
        // The failure may be a wrong value that is followed by a crash. If the base has the wrong value but does not
        // crash, only the crash is new. Judge that crash instead.
        Finding crash = repeated.findNewCrash(patched, unpatched);
        if (crash != null) {
            return decide(crash, shrink, log);
        }
        if (!shrink) {
            return inquire(unpatched, repeated, log);
        }
        Finding shrunk = shrink(repeated, ACCEPT_EVERY_CANDIDATE, NONE_LOOKS_KNOWN, log);
        if (failsAlikeAndLog(unpatched, shrunk, Question.SHRUNK_PROGRAM, log)) {
            if (shrunk.failure().source().inKernel() && !runsPatch(unpatched, shrunk)) {
                // This failure names a kernel function, as a crash does, and the shrunk program causes it on both
                // kernels without running any changed line. So the bug is old. The longer program has passed on the
                // base only because its other calls hid the bug there.
                return sameOnBase(shrunk);
            }
            // Shrinking has turned the failure into a bug that the base has too. Shrink again, and this time reject
            // each candidate that fails on the base. That is slower.
            baseBugs.noteSeenOnBase(shrunk.signature());
            baseBugs.addExample(shrunk);
            shrunk = shrink(repeated, next -> !next.failsAlikeOn(unpatched), NONE_LOOKS_KNOWN, log);
        }
        return inquire(unpatched, shrunk, log);
    }

    /** Whether the base has the same failure. Logs the result as the answer to {@code question}. */
    private static boolean failsAlikeAndLog(Runner unpatched, Finding finding, Question question, List<Attempt> log) {
        boolean fails = finding.failsAlikeOn(unpatched);
        log.add(new Attempt.OnBase(question, /* variants= */ 0, fails ? Answer.FAILS : Answer.NOT_SHOWN));
        return fails;
    }

    /** Shrinks a finding, and reports the progress. See {@link Shrinker#shrink} for the two predicates. */
    private Finding shrink(Finding start, Predicate<Finding> isAcceptable, Predicate<Finding> looksKnown, List<Attempt> log) {
        showShrinking(start);
        Predicate<Finding> acceptAndReport = smaller -> {
            boolean accepted = isAcceptable.test(smaller);
            if (accepted) {
                showShrinking(smaller);
            }
            return accepted;
        };
        Finding shrunk = Shrinker.shrink(patched, kernel, stop, start, acceptAndReport, looksKnown);
        log.add(Attempt.Shrink.of(start, shrunk));
        return shrunk;
    }

    private void showShrinking(Finding smallest) {
        progressListener.accept("shrinking, " + Phrases.count(smallest.program().calls().size(), "call") + " left");
    }

    /** Tries variants on the base, unless the failure is a known bug and its programs never run the patch. */
    private Judgement inquire(Runner unpatched, Finding finding, List<Attempt> log) {
        progressListener.accept("trying it on the base");
        if (stop.shouldStop()) {
            return new Unconfirmed(finding, Reason.INTERRUPTED);
        }
        if (baseBugs.hasBugCovering(finding) && !runsPatch(unpatched, finding.cut())) {
            baseBugs.noteSeenOnBase(Signature.of(finding.failure()));
            return new Known(finding, Rule.NO_CHANGED_CODE);
        }
        TriageResult result = inquiries.computeIfAbsent(finding, key -> runInquiry(unpatched, finding));
        log.addAll(result.attempts());
        return result.judgement();
    }

    /** Runs a {@link BaseInquiry}, and notes if it has found a timing that harms the base. */
    private TriageResult runInquiry(Runner unpatched, Finding finding) {
        BaseInquiry inquiry = new BaseInquiry(DisputedFailure.of(patched, unpatched, kernel, baseBugs, finding), stop);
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
    private boolean runsPatch(Runner unpatched, Finding finding) {
        if (changedCode.isEmpty() || executes(patched, finding, changedCode)) {
            return true;
        }
        // In the base's image, the changed code is the code of the lines that the patch deletes.
        BitSet deletedCode = unpatched.image().changedCode();
        return !deletedCode.isEmpty() && executes(unpatched, finding, deletedCode);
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
    private Known sameOnBase(Finding finding) {
        baseBugs.noteSeenOnBase(Signature.of(finding.failure()));
        baseBugs.addExample(finding);
        return new Known(finding, Rule.SAME_ON_BASE);
    }
}
