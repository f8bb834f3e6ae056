package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.CacheGrowth;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.oracle.finding.Timing;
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
 * Decides whether a patch is to blame for a failure. The <i>base</i> is the kernel without the patch, and the
 * <i>baseline</i> is a file that lists known bugs. A {@link Finding} is a failure with the programs that cause it, and
 * a <i>raw</i> finding is not shrunk yet. Failures are matched by their <i>title</i>, a short description. A program's
 * <i>timing</i> is the delays of its races, and which allocations are made to fail. The steps are:
 *
 * <ol>
 *   <li>Repeat the failure from the initial state. If it does not repeat, it is unconfirmed, unless it is a known bug.
 *   <li>Run the same programs on the base. If the base <i>fails alike</i>, that is, has the same failure at the same
 *       call and at least as badly, the failure is known.
 *   <li>Shrink the programs with the {@link Shrinker}, and try the base again.
 *   <li>Try variants of the programs on the base, in a {@link BaseInquiry}. If none shows the bug, it is new.
 *   <li>For a leak, check that it is not just a <i>bounded cache</i>: a slab cache that grows for many runs, but then
 *       stops.
 * </ol>
 *
 * <p>Without a base, the shrunk failure is only looked up in the baseline. Some failures count only if the base behaves
 * differently, so that repeating them takes both kernels. These go to {@link Regressions} instead.
 *
 * <p>The judge also notes whether the programs of a finding <i>harm the base</i>, that is, show a possible security bug
 * there. They might then work against released kernels, and must stay private; see {@link #harmsBase}.
 *
 * <p>Not thread-safe. The methods that run a kernel throw what {@link Runner} throws.
 */
public final class Judge {
    /** A slab cache that still grows after this many runs of a program has a leak. */
    private static final int CACHE_FILLING_RUNS = 300;

    /** For {@link #shrink}: every smaller program that still fails is wanted. */
    private static final Predicate<Finding> ALL_ARE_WANTED = finding -> true;

    /** For {@link #shrink}: no program counts as a known bug, so shrinking gets its full budget. */
    private static final Predicate<Finding> NONE_LOOKS_KNOWN = finding -> false;

    /** The patched kernel. */
    private final Runner tested;

    /** The features of the patched kernel. */
    private final Capabilities kernel;

    /** The kernel without the patch, or null. Methods copy it to a local {@code unpatched} for their null checks. */
    private final @Nullable Runner base;

    /** The instructions of the patched kernel that come from the patch; empty if they are not known. */
    private final BitSet changedCode;

    /**
     * The bugs that the baseline <i>lists</i>, and the bugs that are <i>confirmed</i> because the base has shown them.
     * A bug <i>covers</i> a finding if the titles are equal and the program uses all features that the bug needs.
     */
    private final BaseKnowledge known;

    private final Stop stop;

    /** Caches the result of each {@link BaseInquiry}, since many failures shrink to the same program. */
    private final Map<Finding, TriageResult> inquiries = new HashMap<>();

    /**
     * The findings whose programs show a possible security bug of the base with another timing. The command
     * {@code linux replay} tries other timings of a counterexample, so these findings must stay private.
     */
    private final Set<Finding> harmfulWhenRetimed = new HashSet<>();

    /**
     * The leaks that have turned out to be a bounded cache. Another program can still really leak from the same slab
     * cache, so {@link #alreadyKnown} measures the growth again for each later leak.
     */
    private final Set<Failure.Identity> boundedCaches = new HashSet<>();

    /** See {@link #watch}. */
    private Consumer<String> watcher = activity -> {};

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
            Runner tested,
            Capabilities kernel,
            @Nullable Runner base,
            BitSet changedCode,
            List<Signature> baseline,
            Stop stop) {
        this.tested = tested;
        this.kernel = kernel;
        this.base = base;
        this.changedCode = changedCode;
        this.known = new BaseKnowledge(baseline);
        this.stop = stop;
    }

    /** Reports the judge's current activity to {@code watcher}, for a progress line. */
    public void watch(Consumer<String> watcher) {
        this.watcher = watcher;
    }

    /**
     * Notes a failure that a search has seen on the base. If the patched kernel later fails with the same title, the
     * judge tries more variants on the base.
     */
    public void failsOnBase(Finding finding) {
        known.addExample(finding);
    }

    /** The base's failures so far, for the judge of a further search. */
    public BaseFailures baseFailures() {
        return known.failures();
    }

    /** Notes what the base has shown in earlier searches. */
    public void learn(BaseFailures earlier) {
        earlier.confirmed().forEach(known::confirm);
        earlier.examples().forEach(known::addExample);
    }

    /**
     * Whether the programs of a finding may show a security bug of the base. This runs the base, since programs that
     * fail harmlessly on the patched kernel may still crash the base.
     */
    public boolean harmsBase(Finding finding) {
        Runner unpatched = base;
        return unpatched != null && (harmfulWhenRetimed.contains(finding) || showsSecurityBug(unpatched, finding));
    }

    /** Whether the programs of a finding crash the base, or give it a failure that could be a security bug. */
    private boolean showsSecurityBug(Runner unpatched, Finding finding) {
        Failure onBase = finding.runOn(unpatched, Runner.FEW_LEAK_READINGS).failure();
        if (onBase == null || onBase.kind() == Failure.Kind.LEAK) {
            return false;
        }
        // A "sensitive" failure could be a security bug. But if the programs use a call that the base does not have,
        // wrong values on the base are to be expected, and show no bug.
        return onBase.crashed() || (onBase.sensitive() && !known.lacksACall(unpatched, finding));
    }

    /**
     * A cheap first check, without shrinking. Returns the judgement if the failure is plainly known, or null if it
     * needs {@link #judge}.
     */
    public @Nullable Known alreadyKnown(Finding raw) {
        if (boundedCaches.contains(raw.failure().identity()) && slabCacheGrowth(raw) != CacheGrowth.CONTINUES) {
            return new Known(raw, Rule.BOUNDED_CACHE);
        }
        Runner unpatched = base;
        if (unpatched == null) {
            return known.listsTitle(raw.failure()) ? new Known(raw, Rule.BASELINE) : null;
        }
        // "Alone" leaves out the programs that ran before the failing one.
        return raw.alone().failsAlikeOn(unpatched) ? sameOnBase(raw) : null;
    }

    /**
     * Whether a suspected leak is only a cache that was filling, and so no failure. The search has seen a kernel
     * counter grow over a few runs. It is a cache if that counter includes caches, and the full leak check, which makes
     * more runs, finds no leak.
     */
    public boolean isCache(Finding raw) {
        return raw.failure().kind() == Failure.Kind.LEAK
                && LeakCounter.holdsCaches(raw.failure().subject())
                && raw.repeatedOn(tested) == null;
    }

    /** Confirms a failure, shrinks it if asked to, and compares the two kernels on the result. */
    public Judgement judge(Finding raw, boolean shrink) {
        return triage(raw, shrink).judgement();
    }

    /** Like {@link #judge}, but also returns the log of what was tried. */
    TriageResult triage(Finding raw, boolean shrink) {
        List<Attempt> log = new ArrayList<>();
        Judgement judgement = decide(raw, shrink, log);
        boolean inquiryTriedAllTimings = log.stream()
                .anyMatch(attempt -> attempt instanceof Attempt.OnBase asked
                        && asked.question() == Question.OTHER_TIMING
                        && asked.answer() != Answer.FAILS);
        // The inquiry looks for harm to the base while it tries other timings. But it may have skipped that question,
        // stopped at the first timing that fails, or been interrupted. The timings must then be checked here.
        boolean timingsAreUnchecked = !inquiryTriedAllTimings || stop.shouldStop();
        if (timingsAreUnchecked && !(judgement instanceof Known)) {
            checkOtherTimingsForHarm(judgement.finding());
        }
        return new TriageResult(judgement, log);
    }

    /**
     * Runs the programs on the base with each timing that {@code linux replay} would try. If any timing shows a
     * possible security bug, the finding is added to {@link #harmfulWhenRetimed}. After an interrupt there is no time
     * to check, so the finding is noted as harmful.
     */
    private void checkOtherTimingsForHarm(Finding finding) {
        Runner unpatched = base;
        // Timing affects only programs that have a race or an injected allocation failure.
        if (unpatched == null || !Timing.affects(finding)) {
            return;
        }
        if (stop.shouldStop()
                || Timing.variants(unpatched, finding, Timing.BUDGET)
                        .anyMatch(variant -> stop.shouldStop() || showsSecurityBug(unpatched, variant))) {
            harmfulWhenRetimed.add(finding);
        }
    }

    /** Carries out the steps in the class comment, and appends each attempt to {@code log}. */
    private Judgement decide(Finding raw, boolean shrink, List<Attempt> log) {
        Runner unpatched = base;
        if (raw.failure().isRelativeToBase() && unpatched != null) {
            return new Regressions(tested, unpatched, kernel, stop).judge(raw, shrink, log);
        }
        Finding found = tryToRepeat(raw);
        log.add(new Attempt.Repeat(found != null));
        if (found == null) {
            return known.covers(raw)
                    ? new Known(raw, unpatched == null ? Rule.BASELINE : Rule.KNOWN_AND_UNREPEATABLE)
                    : new Unconfirmed(raw, Reason.DOES_NOT_REPEAT);
        }
        Judgement judgement = compareWithKnownBugs(found, shrink, log);
        // Step 5: is a new leak only a bounded cache? A real leak in a race or on an error path can also stop growing,
        // because later runs no longer hit the race or the error path. So the test for a bounded cache uses the
        // programs without their races and injected failures.
        Finding untimed = Timing.withoutTimedEvents(judgement.finding());
        if (judgement instanceof New && fillsBoundedCache(untimed)) {
            boundedCaches.add(found.failure().identity());
            // The original programs, before shrinking, must not leak either. If they equal "untimed", that has just
            // been tested.
            if (found.equals(untimed) || slabCacheGrowth(found) != CacheGrowth.CONTINUES) {
                return new Known(judgement.finding(), Rule.BOUNDED_CACHE);
            }
            // The shrunk program only fills the cache, but the original program really leaks from it. So judge the
            // original program, without shrinking.
            judgement = compareWithKnownBugs(found, /* shrink= */ false, log);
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
    private @Nullable Finding tryToRepeat(Finding raw) {
        Finding alone = raw.alone().repeatedOn(tested);
        if (alone != null || raw.earlier().isEmpty()) {
            return alone;
        }
        return raw.repeatedOn(tested);
    }

    /** Judges a failure that repeats: against the base if there is one, and else against the baseline. */
    private Judgement compareWithKnownBugs(Finding found, boolean shrink, List<Attempt> log) {
        Runner unpatched = base;
        return unpatched == null ? againstBaseline(found, shrink, log) : againstBase(unpatched, found, shrink, log);
    }

    /** Whether the programs raise a slab counter at first, and no longer after many runs. */
    private boolean fillsBoundedCache(Finding finding) {
        return slabCacheGrowth(finding) == CacheGrowth.STOPS && finding.repeatedOn(tested) != null;
    }

    /**
     * Whether the slab cache of a leak stops growing after many runs; UNKNOWN for any other failure. The answer is also
     * UNKNOWN for a <i>primary</i> counter, which counts mm's own objects, such as saved tags. A real leak of saved
     * tags also stops growing once the swap slots are reused, and must not pass for a bounded cache.
     */
    private CacheGrowth slabCacheGrowth(Finding finding) {
        Failure failure = finding.failure();
        if (failure.kind() != Failure.Kind.LEAK) {
            return CacheGrowth.UNKNOWN;
        }
        return LeakCounter.named(failure.subject(), kernel.pageSize())
                .filter(counter -> counter.slab() && !counter.primary())
                .map(counter -> tested.growthAfter(counter, finding.programs(), CACHE_FILLING_RUNS))
                .orElse(CacheGrowth.UNKNOWN);
    }

    /** Judges a failure that repeats when there is no base: it is known if the baseline lists it, and else new. */
    private Judgement againstBaseline(Finding found, boolean shrink, List<Attempt> log) {
        Finding shrunk = shrink ? shrink(found, ALL_ARE_WANTED, known::isListed, log) : found;
        return known.isListed(shrunk) ? new Known(shrunk, Rule.BASELINE) : new New(shrunk);
    }

    /** Judges a failure that repeats, by running it on the base before and after shrinking. */
    private Judgement againstBase(Runner unpatched, Finding found, boolean shrink, List<Attempt> log) {
        if (failsAlikeAndLog(unpatched, found, Question.SAME_PROGRAM, log)) {
            return sameOnBase(found);
        }
        // The failure may be a wrong value that is followed by a crash. If the base has the wrong value but does not
        // crash, only the crash is new. Judge that crash instead.
        Finding crash = found.findNewCrash(tested, unpatched);
        if (crash != null) {
            return decide(crash, shrink, log);
        }
        if (!shrink) {
            return inquire(unpatched, found, log);
        }
        Finding shrunk = shrink(found, ALL_ARE_WANTED, NONE_LOOKS_KNOWN, log);
        if (failsAlikeAndLog(unpatched, shrunk, Question.SHRUNK_PROGRAM, log)) {
            if (shrunk.failure().source().inKernel() && !runsPatch(unpatched, shrunk)) {
                // This failure names a kernel function, as a crash does, and the shrunk program causes it on both
                // kernels without running any changed line. So the bug is old. The longer program has passed on the
                // base only because its other calls hid the bug there.
                return sameOnBase(shrunk);
            }
            // Shrinking has turned the failure into a bug that the base has too. Shrink again, and this time reject
            // each candidate that fails on the base. That is slower.
            known.confirm(shrunk.signature());
            known.addExample(shrunk);
            shrunk = shrink(found, next -> !next.failsAlikeOn(unpatched), NONE_LOOKS_KNOWN, log);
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
    private Finding shrink(Finding start, Predicate<Finding> wanted, Predicate<Finding> looksKnown, List<Attempt> log) {
        showShrinking(start);
        Predicate<Finding> acceptAndReport = smaller -> {
            boolean accepted = wanted.test(smaller);
            if (accepted) {
                showShrinking(smaller);
            }
            return accepted;
        };
        Finding shrunk = Shrinker.shrink(tested, kernel, stop, start, acceptAndReport, looksKnown);
        log.add(Attempt.Shrink.of(start, shrunk));
        return shrunk;
    }

    private void showShrinking(Finding smallest) {
        watcher.accept("shrinking, " + Phrases.count(smallest.program().calls().size(), "call") + " left");
    }

    /** Tries variants on the base, unless the failure is a known bug and its programs never run the patch. */
    private Judgement inquire(Runner unpatched, Finding finding, List<Attempt> log) {
        watcher.accept("trying it on the base");
        if (stop.shouldStop()) {
            return new Unconfirmed(finding, Reason.INTERRUPTED);
        }
        // cut() drops the calls after the failure.
        if (known.covers(finding) && !runsPatch(unpatched, finding.cut())) {
            known.confirm(Signature.of(finding.failure()));
            return new Known(finding, Rule.NO_CHANGED_CODE);
        }
        TriageResult result = inquiries.computeIfAbsent(finding, key -> newInquiry(unpatched, finding));
        log.addAll(result.attempts());
        return result.judgement();
    }

    /** Runs a {@link BaseInquiry}, and notes if it has found a timing that harms the base. */
    private TriageResult newInquiry(Runner unpatched, Finding finding) {
        BaseInquiry inquiry = new BaseInquiry(tested, unpatched, kernel, known, stop, finding);
        TriageResult result = inquiry.judge();
        if (inquiry.timingHarmsBase()) {
            harmfulWhenRetimed.add(finding);
        }
        return result;
    }

    /**
     * Whether the programs run an added line on the patched kernel, or a deleted line on the base. True if the changed
     * lines are not known.
     */
    private boolean runsPatch(Runner unpatched, Finding finding) {
        if (changedCode.isEmpty() || executes(tested, finding, changedCode)) {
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

    /** Whether the baseline covers a failure. */
    boolean listed(Finding finding) {
        return known.isListed(finding);
    }

    /** Records that the base has a failure, and returns the judgement that says so. */
    private Known sameOnBase(Finding finding) {
        known.confirm(Signature.of(finding.failure()));
        known.addExample(finding);
        return new Known(finding, Rule.SAME_ON_BASE);
    }
}
