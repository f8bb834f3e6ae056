package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.oracle.finding.Timing;
import dev.pagetwin.checker.linux.triage.Attempt.Answer;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import dev.pagetwin.checker.linux.triage.Judgement.Known;
import dev.pagetwin.checker.linux.triage.Judgement.New;
import dev.pagetwin.checker.linux.triage.Judgement.Reason;
import dev.pagetwin.checker.linux.triage.Judgement.Rule;
import dev.pagetwin.checker.linux.triage.Judgement.Unconfirmed;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The last stage of a {@link Judge}'s work. A failure repeats on the patched kernel, and the same programs do not show
 * it on the base, the kernel without the patch. The base may have the bug all the same, since a harmless patch shifts
 * timing, page frames and allocations. So this class varies the programs, and blames the patch only if no variant shows
 * the bug on the base. {@link #judge} lists the questions that it asks.
 *
 * <p>A <i>sweep</i> runs one family of variants on the base, until one shows the bug or a budget is spent. Budgets
 * limit the work on the kernel, which {@link Runner#cost()} counts in average calls. A program's <i>timing</i> is the
 * delay of each race and the <i>fail-nth</i> of each call, which says which of its allocations is made to fail. A
 * <i>nearby program</i> differs by one edit, such as an added call.
 *
 * <p>A failure's <i>source</i> is the check that has found it; the source is <i>in the kernel</i> if its failures name
 * a kernel function, as a crash does. A failure's <i>title</i> is a short description by which failures are matched,
 * such as {@code WARNING in unuse_pte}. A failure is <i>sensitive</i> if it could be a security bug. The <i>leak
 * check</i> repeats the programs, and reads the kernel's counters in between.
 *
 * <p>The judgement is {@link Known} if the base has the bug, {@link New} if the patch is to blame, and
 * {@link Unconfirmed} if the runs prove neither.
 *
 * <p>The inquiry also decides whether a failure may be shown in public. If it could be a security bug, and resembles a
 * bug of the base, its program might work against released kernels. It is then kept private, unless it is
 * <i>cleared</i>: all sweeps have run to their end without finding it on the base.
 */
final class BaseInquiry {
    /** The budget for nearby programs, if the failure resembles one of the base. */
    private static final int NEARBY_BUDGET = 120_000;

    /**
     * The budget for nearby programs for any other failure. The base may have a bug that the search has not met yet.
     */
    private static final int SHORT_NEARBY_BUDGET = 12_000;

    /** The budget for each sweep that must finish to clear a failure. Only programs with very slow calls use it up. */
    private static final int CLEARING_BUDGET = 500_000;

    /**
     * The longest program that is worth trying to clear. The work on nearby programs grows with the square of its
     * calls.
     */
    private static final int MAX_CLEARED_CALLS = 24;

    /** The failures in which a process reads wrong data or tags. */
    private static final Set<Failure.Kind> CORRUPTIONS = EnumSet.of(
            Failure.Kind.LOST_DATA, Failure.Kind.LOST_TAGS, Failure.Kind.WRONG_DATA, Failure.Kind.WRONG_TAGS);

    /** The patched kernel. */
    private final Runner tested;

    private final Runner base;

    /** The features of the patched kernel. */
    private final Capabilities kernel;

    /**
     * The bugs that the base is known to have. A bug is <i>confirmed</i> once it has been seen on the base;
     * otherwise it is only listed in a file. A known bug <i>covers</i> a finding if the titles are equal and the
     * program uses all features that the bug needs. <i>Resembling</i> is weaker: the titles are equal, but the program
     * may lack a feature.
     */
    private final BaseKnowledge baseBugs;

    private final Stop stop;

    /** The failure of the patched kernel that is being judged, with its programs. */
    private final Finding finding;

    /** The finding without the calls after its failure. */
    private final Finding trimmed;

    /** How often the leak counters are read in a run of a variant; 0 if the failure needs no leak check. */
    private final int leakReadings;

    /** The log of the questions so far, with their answers. */
    private final List<Attempt.OnBase> attempts = new ArrayList<>();

    /** Whether another timing of the programs has shown a possible security bug of the base. */
    private boolean timingHarmsBase;

    BaseInquiry(Runner tested, Runner base, Capabilities kernel, BaseKnowledge baseBugs, Stop stop, Finding finding) {
        this.tested = tested;
        this.base = base;
        this.kernel = kernel;
        this.baseBugs = baseBugs;
        this.stop = stop;
        this.finding = finding;
        this.trimmed = finding.cut();
        this.leakReadings = trimmed.leakReadingsNeededOn(tested);
    }

    /**
     * Asks the questions in order, the cheap ones first. Each returns a judgement if it settles the matter, and is
     * empty otherwise.
     */
    TriageResult judge() {
        Judgement judgement = tryMoreRepetitions()
                .or(this::lookForOtherFailure)
                .or(this::lookInOtherSlabCaches)
                .or(this::tryOtherTimings)
                .or(this::tryOtherFrames)
                .or(this::tryOtherSettings)
                .or(this::tryLaterCalls)
                .orElseGet(this::tryNearbyPrograms);
        return new TriageResult(judgement, List.<Attempt>copyOf(attempts));
    }

    /** Whether {@link #judge} has found a timing with which the programs show a possible security bug of the base. */
    boolean timingHarmsBase() {
        return timingHarmsBase;
    }

    /**
     * The leak check repeats a program's calls many times, and a known crash of the base may need those repetitions.
     * If the patched kernel has crashed in the leak check, this gives the base the full number of repetitions too.
     */
    private Optional<Judgement> tryMoreRepetitions() {
        Failure failure = finding.failure();
        // Calls count from 1. A failure at call 0 belongs to no call of the program.
        boolean crashedInLeakCheck = failure.crashed() && failure.call() == 0 && leakReadings != 0;
        if (!baseBugs.covers(finding) || !crashedInLeakCheck) {
            return Optional.empty();
        }
        Failure onBase = trimmed.runOn(base, Runner.LEAK_READINGS).failure();
        boolean crashes = onBase != null && onBase.sameAs(failure) && onBase.crashed();
        boolean leaks = onBase != null && onBase.kind() == Failure.Kind.LEAK;
        logAttempt(Question.MORE_REPETITIONS, crashes || leaks ? Answer.FAILS : Answer.NOT_SHOWN);
        if (crashes) {
            return confirmedOnBase(Rule.SAME_ON_BASE);
        }
        return leaks ? unconfirmed(Reason.BASE_FAILS_OTHERWISE) : Optional.empty();
    }

    /**
     * Whether the base fails on the same programs in another way. The patch is not blamed if the base crashes, or if
     * the base's failure {@link #explains} the failure of the patched kernel. If the two failures have different
     * sources, the kernels cannot be compared. In the remaining case the inquiry goes on.
     */
    private Optional<Judgement> lookForOtherFailure() {
        Failure onBase = baseFailureExceptLeak(trimmed);
        if (onBase == null) {
            logAttempt(Question.OTHER_FAILURE, Answer.NOT_SHOWN);
            return Optional.empty();
        }
        if (baseBugs.lacksACall(base, finding)) {
            // The base fails only because it does not have one of the calls, which excuses nothing.
            logAttempt(Question.OTHER_FAILURE, Answer.LACKS_A_CALL);
            return Optional.of(new New(finding));
        }
        logAttempt(Question.OTHER_FAILURE, Answer.FAILS);
        if (onBase.crashed() || explains(onBase, finding.failure())) {
            baseBugs.confirm(Signature.of(onBase));
            return Optional.of(new Known(finding, Rule.BASE_FAILS_TOO));
        }
        return onBase.source() == finding.failure().source()
                ? Optional.empty()
                : unconfirmed(Reason.BASE_FAILS_OTHERWISE);
    }

    /**
     * The base may leak the same objects from another slab cache: a patch can rename a cache, add one, or resize an
     * object.
     */
    private Optional<Judgement> lookInOtherSlabCaches() {
        if (!isSlabLeak(finding.failure())) {
            return Optional.empty();
        }
        List<Failure> withPatch = trimmed.runOn(tested, Runner.LEAK_READINGS).allFailures();
        for (Failure onBase : trimmed.runOn(base, Runner.LEAK_READINGS).allFailures()) {
            boolean leaksOnlyOnBase = isSlabLeak(onBase) && withPatch.stream().noneMatch(onBase::sameAs);
            if (leaksOnlyOnBase && onBase.amount() >= finding.failure().amount()) {
                logAttempt(Question.OTHER_SLAB_CACHE, Answer.FAILS);
                return confirmedOnBase(Rule.BASE_FAILS_TOO);
            }
        }
        logAttempt(Question.OTHER_SLAB_CACHE, Answer.NOT_SHOWN);
        return Optional.empty();
    }

    private boolean isSlabLeak(Failure failure) {
        return failure.kind() == Failure.Kind.LEAK
                && LeakCounter.named(failure.subject(), kernel.pageSize())
                        .filter(LeakCounter::slab)
                        .isPresent();
    }

    /** Whether the base has the failure with another delay or fail-nth. */
    private Optional<Judgement> tryOtherTimings() {
        int budget = isWorthClearing() ? CLEARING_BUDGET : Timing.BUDGET;
        // Timing.variants() ends by itself when its budget is spent, so the sweep needs no bound of its own.
        Finding retimed =
                sweep(Question.OTHER_TIMING, budget, Timing.variants(base, trimmed, budget), this::baseShowsRetimed);
        if (retimed == null) {
            return Optional.empty();
        }
        if (countLeakingErrorPaths(tested, finding) > countLeakingErrorPaths(base, retimed)) {
            return unconfirmed(Reason.MORE_ERROR_PATHS);
        }
        return Optional.of(new Known(finding, Rule.OTHER_TIMING));
    }

    /**
     * Whether the base shows the failure in a variant. Also notes if the variant shows any possible security bug there.
     */
    private boolean baseShowsRetimed(Finding variant) {
        List<Failure> failures = variant.runOn(base, leakReadings).allFailures();
        timingHarmsBase |= failures.stream().anyMatch(found -> found.sensitive() && found.kind() != Failure.Kind.LEAK);
        return containsFailure(failures, variant.failure());
    }

    /**
     * Counts the values of fail-nth with which a kernel has the leak; 0 for any other failure. A patch that adds a
     * leaking error path is to blame even if the base already has another leaking error path.
     */
    private long countLeakingErrorPaths(Runner runner, Finding leak) {
        if (!isLeak()) {
            return 0;
        }
        // Timing.allocations() gives the variants in which another allocation fails.
        return Timing.allocations(runner, leak)
                .filter(variant -> showsAgain(runner, variant))
                .count();
    }

    /** Whether the base has the failure when the program starts later and gets other page frames. */
    private Optional<Judgement> tryOtherFrames() {
        if (isLeak()) {
            // The variants below run an extra program, which could fill a cache. The short leak check of a variant
            // would mistake that for the leak.
            return Optional.empty();
        }
        // Each disturbance runs another program first, which shifts the time and the free page frames.
        Stream<Finding> variants = Disturbance.SWEEP.stream().map(disturbance -> disturbance.applyTo(trimmed));
        // To "fail alike" is to have the same failure at the same call, and at least as badly.
        Finding disturbed = boundedSweep(
                Question.OTHER_FRAMES, Timing.BUDGET, variants, variant -> variant.failsAlikeOn(base, leakReadings));
        return disturbed == null ? Optional.empty() : confirmedOnBase(Rule.OTHER_FRAMES);
    }

    /**
     * Whether the base has the failure with other settings for swap or reclaim. This is asked only if the failure
     * matches a known bug of the base.
     */
    private Optional<Judgement> tryOtherSettings() {
        if (!baseBugs.covers(finding)) {
            return Optional.empty();
        }
        Stream<Finding> variants = otherSetups().stream()
                .map(setup -> new Program(setup, trimmed.program().calls()))
                .filter(this::canRunUnchanged)
                .map(trimmed::with);
        Finding other = sweep(
                Question.OTHER_SETTINGS,
                /* budget= */ Integer.MAX_VALUE,
                variants,
                variant -> variant.failsAlikeOn(base) && patchAddsNoLeak(variant));
        return other == null ? Optional.empty() : confirmedOnBase(Rule.OTHER_SETTINGS);
    }

    /** Whether the kernel has all features that a program needs, and the specification defines all its calls. */
    private boolean canRunUnchanged(Program program) {
        boolean hasAllFeatures = kernel.lacks(program) == null;
        // defined() returns the program without the calls whose behaviour is undefined.
        return hasAllFeatures && program.equals(program.defined());
    }

    /** Variants of the program's setup, each with one setting for swap or reclaim changed. */
    private List<Call> otherSetups() {
        Call setup = trimmed.program().setup();
        List<Call> setups = new ArrayList<>();
        setups.add(setup.with(Arg.ZSWAP, !setup.has(Arg.ZSWAP)));
        setups.add(setup.with(Arg.READAHEAD, setup.is(Arg.READAHEAD, "none") ? "vma" : "none"));
        setups.add(setup.with(Arg.MGLRU, !setup.has(Arg.MGLRU)));
        // Try each kind of swap device. The kind matters, since the kernel frees swap slots early once a device is half
        // full, and a small device is soon half full.
        Arg.SWAP.words().forEach(device -> setups.add(setup.with(Arg.SWAP, device)));
        return setups;
    }

    /** For a leak, whether both kernels leak exactly the recorded amount in a variant. True for any other failure. */
    private boolean patchAddsNoLeak(Finding variant) {
        return !isLeak() || (showsAgain(base, variant) && showsAgain(tested, variant));
    }

    /**
     * Runs the whole program on the base, including the calls after the failure, which the other questions leave out. A
     * known bug may show on the base only in those later calls.
     */
    private Optional<Judgement> tryLaterCalls() {
        if (!baseBugs.covers(finding) || trimmed.equals(finding)) {
            return Optional.empty();
        }
        boolean failsLater = baseFailureExceptLeak(finding) != null;
        logAttempt(Question.LATER_CALLS, failsLater ? Answer.FAILS : Answer.NOT_SHOWN);
        return failsLater ? unconfirmed(Reason.BASE_FAILS_LATER) : Optional.empty();
    }

    /**
     * The last question, which always gives a judgement. A harmless patch can make a bug of the base easier to reach,
     * so that the base needs one call more, or another order. This tries such {@link NearbyPrograms} on the base.
     */
    private Judgement tryNearbyPrograms() {
        if (finding.failure().kind() == Failure.Kind.BROKEN_PROMISE) {
            // A promise is a guarantee of the kernel's ABI. The call that tests a promise runs in a thread and on a
            // page of its own. No other call can change its result, so nearby programs would show nothing new.
            return new New(finding, /* baseCleared= */ !timingHarmsBase);
        }
        Finding failingOnBase = boundedSweep(
                Question.NEARBY_PROGRAMS, nearbyBudget(), nearbyVariants(), variant -> baseHasBugIn(variant.program()));
        if (failingOnBase != null) {
            return new Unconfirmed(finding, Reason.BASE_FAILS_NEARBY);
        }
        // Nearby programs keep the timing that fails on the patched kernel, and the base may need another timing. So
        // the sweep rules out a bug of the base only if the programs have no race and no fail-nth.
        boolean dependsOnTiming = Timing.affects(trimmed);
        boolean ruledOut = sweepFinished(Question.NEARBY_PROGRAMS) && !dependsOnTiming;
        if (!ruledOut
                && baseBugs.isConfirmed(finding)
                && finding.failure().source().inKernel()) {
            // The base has a crash with this title, and the sweep was not thorough enough to show that this failure is
            // a different bug.
            return new Unconfirmed(finding, Reason.NEW_PATH_TO_KNOWN_CRASH);
        }
        // To clear a failure that depends on timing, one last sweep must also vary the timing of each nearby program.
        // That sweep is worth running only if the sweeps so far have left no other reason to keep the failure private.
        if (dependsOnTiming && isWorthClearing() && isCleared()) {
            Finding failingWhenRetimed = boundedSweep(
                    Question.NEARBY_TIMING, CLEARING_BUDGET, nearbyVariants(), this::baseHasBugWhenRetimed);
            if (failingWhenRetimed != null) {
                return new Unconfirmed(finding, Reason.BASE_FAILS_NEARBY);
            }
        }
        return new New(finding, /* baseCleared= */ isCleared());
    }

    /**
     * The nearby programs, each as a variant of the finding. They may borrow calls from the base's known failures.
     */
    private Stream<Finding> nearbyVariants() {
        return NearbyPrograms.of(trimmed.program(), baseBugs.exampleCalls(finding.failure()), kernel)
                .map(trimmed::with);
    }

    private int nearbyBudget() {
        if (isWorthClearing()) {
            return CLEARING_BUDGET;
        }
        return baseBugs.resembles(finding) ? NEARBY_BUDGET : SHORT_NEARBY_BUDGET;
    }

    /** Whether the failure would stay private unless it is cleared, and its program is short enough to clear it. */
    private boolean isWorthClearing() {
        return finding.failure().sensitive()
                && baseBugs.resembles(finding)
                && trimmed.program().calls().size() <= MAX_CLEARED_CALLS;
    }

    /** Whether the sweeps so far leave no reason to keep the failure private. */
    private boolean isCleared() {
        // The command "linux replay" tries other timings of a published program. It would then show the base's security
        // bug, even if the failure of the patched kernel is harmless.
        if (timingHarmsBase) {
            return false;
        }
        if (!finding.failure().sensitive() || !baseBugs.resembles(finding)) {
            return true;
        }
        boolean timingIsRuledOut = !Timing.affects(trimmed) || noTimingSweepWasCutShort();
        return timingIsRuledOut && sweepFinished(Question.NEARBY_PROGRAMS);
    }

    /**
     * Whether the timing sweeps that have run so far were complete. They get the budget for that only if the failure is
     * worth clearing. They vary only the failing program, so no other program may have to run before it.
     */
    private boolean noTimingSweepWasCutShort() {
        return isWorthClearing()
                && trimmed.earlier().isEmpty()
                && sweepFinished(Question.OTHER_TIMING)
                && sweepFinished(Question.NEARBY_TIMING);
    }

    /** Whether no sweep for a question was cut short. Also true if none has run. */
    private boolean sweepFinished(Question question) {
        return attempts.stream()
                .noneMatch(attempt -> attempt.question() == question && attempt.answer() == Answer.UNFINISHED);
    }

    /**
     * Whether the base has the bug in a nearby program with a slightly shifted timing. A nearby program does not count
     * if it also fails on the base with its original timing: the previous sweep has seen that failure, and has judged
     * it to be a different bug.
     */
    private boolean baseHasBugWhenRetimed(Finding nearby) {
        return Timing.nearest(base, nearby).stream().anyMatch(retimed -> baseHasBugIn(retimed.program()))
                && !failsWith(base, nearby.program());
    }

    /** Whether the base shows the bug that is being judged in a nearby program. */
    private boolean baseHasBugIn(Program nearby) {
        return isSameBugOnBase(nearby) || baseCorruptsSamePage(nearby);
    }

    /**
     * Whether the base gets a wrong value of any kind in the same page, in a nearby program without an added call.
     *
     * <p>The titles need not match here, since the title of a wrong value depends on what the specification allowed.
     * For example, after {@code MADV_FREE} the kernel may discard a page. A lost tag then looks like a discarded page,
     * so the check reports the remaining data as wrong, and not the tag as lost.
     */
    private boolean baseCorruptsSamePage(Program nearby) {
        Violation.Mismatch withPatch = finding.failure().mismatch();
        if (withPatch == null
                || !CORRUPTIONS.contains(finding.failure().kind())
                || nearby.calls().size() > trimmed.program().calls().size()) {
            return false;
        }
        Outcome outcome = trimmed.with(nearby).runOn(base, /* leakReadings= */ 0);
        Failure onBase = outcome.failure();
        // The outcome names another program if the run has already ended in an earlier program.
        if (onBase == null || !outcome.program().equals(nearby) || !CORRUPTIONS.contains(onBase.kind())) {
            return false;
        }
        Violation.Mismatch withoutPatch = onBase.mismatch();
        return withoutPatch != null
                && absolutePage(nearby, onBase, withoutPatch)
                        == absolutePage(trimmed.program(), finding.failure(), withPatch);
    }

    /** The page of a wrong value, counted from the start of the address space. */
    private static int absolutePage(Program program, Failure failure, Violation.Mismatch value) {
        Call read = program.calls().get(failure.call() - 1);
        // The call starts at page "va" of the address space, or at page "off" of a file. The wrong value's page is
        // counted from that start.
        return read.va() + read.get(Arg.OFF) + value.page();
    }

    /**
     * Whether the base's failure in a nearby program is the same bug as the patched kernel's.
     *
     * <p>The same title is not enough: an added call may trigger an old bug all by itself, which must not excuse a new
     * bug. So the base must also need each step that the patched kernel needs. The title of a crash names a function,
     * and so is stronger evidence. For a crash it is enough if the base needs most of those steps.
     */
    private boolean isSameBugOnBase(Program nearby) {
        if (!failsWith(base, nearby) || !patchAddsNoLeak(trimmed.with(nearby)) || !repeatsOnBase(nearby)) {
            return false;
        }
        List<Step> steps = trimmed.program().steps();
        // Count the steps that the patched kernel needs in order to fail, but that the base does not need.
        int neededOnlyWithPatch = 0;
        for (Step step : steps) {
            boolean baseFailsWithoutStep = nearby.steps().contains(step) && failsWith(base, without(nearby, step));
            if (baseFailsWithoutStep && !failsWith(tested, without(trimmed.program(), step))) {
                neededOnlyWithPatch++;
            }
        }
        boolean baseNeedsMostSteps = 2 * neededOnlyWithPatch < steps.size();
        boolean baseNeedsAllSteps = neededOnlyWithPatch == 0;
        return finding.failure().source().inKernel() ? baseNeedsMostSteps : baseNeedsAllSteps;
    }

    /** Whether the base fails on a program again, this time with the full leak check. */
    private boolean repeatsOnBase(Program program) {
        return trimmed.with(program).repeatedOn(base) != null;
    }

    /** Returns a program without a step, and without the calls that are undefined once that step is gone. */
    private static Program without(Program program, Step step) {
        List<Step> steps = new ArrayList<>(program.steps());
        steps.remove(step);
        return Program.of(program.setup(), steps).defined();
    }

    /** Whether a kernel has a failure with this title, at any call of a program. */
    private boolean failsWith(Runner runner, Program program) {
        Finding variant = trimmed.with(program);
        Outcome outcome = variant.runOn(runner, leakReadings);
        // in() looks for the finding's failure in the outcome, and returns null if it is not there.
        return variant.in(outcome) != null;
    }

    /** Runs a {@link #sweep}, and stops it when the budget is spent. */
    private @Nullable Finding boundedSweep(
            Question question, int budget, Stream<Finding> variants, Predicate<Finding> shows) {
        long limit = base.cost() + budget;
        return sweep(question, budget, variants.takeWhile(variant -> base.cost() < limit), shows);
    }

    /**
     * Returns the first variant in which the base shows the bug, or null, and logs the attempt. The budget only decides
     * whether the sweep is logged as unfinished: the stream of variants must end by itself.
     */
    private @Nullable Finding sweep(Question question, int budget, Stream<Finding> variants, Predicate<Finding> shows) {
        long limit = base.cost() + budget;
        // Noise.decide() tests the variants in turn, until a variant shows the bug or the user interrupts.
        Noise.Decision<Finding> decision =
                Noise.decide(variants, variant -> Noise.Sighting.of(shows.test(variant)), stop);
        // Noise calls a difference between the kernels "real" if no variant has shown the bug on the base.
        boolean foundNothing = decision.isReal();
        // answered() is the number of variants that were tried. A sweep that had no variants is not logged.
        if (foundNothing && base.cost() >= limit) {
            attempts.add(new Attempt.OnBase(question, decision.answered(), Answer.UNFINISHED));
        } else if (decision.answered() > 0 || !foundNothing) {
            attempts.add(Attempt.OnBase.of(question, decision));
        }
        // The witness is the variant that has shown the bug.
        return decision.witness();
    }

    /** Logs a question that was answered without a sweep, and so has tried no variants. */
    private void logAttempt(Question question, Answer answer) {
        attempts.add(new Attempt.OnBase(question, /* variants= */ 0, answer));
    }

    /** Runs programs on the base, and returns their first failure unless that is a leak; else null. */
    private @Nullable Failure baseFailureExceptLeak(Finding programs) {
        Failure failure = programs.runOn(base, Runner.FEW_LEAK_READINGS).failure();
        return failure == null || failure.kind() == Failure.Kind.LEAK ? null : failure;
    }

    /** Whether a kernel has the failure in a variant. A leak of another size is another leak. */
    private boolean showsAgain(Runner runner, Finding variant) {
        return containsFailure(variant.runOn(runner, leakReadings).allFailures(), variant.failure());
    }

    /**
     * Whether the failures of a run include the expected leak with the same amount, or, for any other kind of failure,
     * a failure that {@link #explains} it.
     */
    private boolean containsFailure(List<Failure> failures, Failure expected) {
        if (isLeak()) {
            return failures.stream().anyMatch(found -> found.sameAs(expected) && found.amount() == expected.amount());
        }
        return failures.stream().anyMatch(found -> explains(found, expected));
    }

    /**
     * Whether a failure of the base accounts for a failure of the patched kernel. Both failures must have the same
     * source, and the base must fail at the same call or earlier. If the patched kernel has crashed, the base must
     * crash too.
     */
    private static boolean explains(Failure onBase, Failure withPatch) {
        return onBase.source() == withPatch.source()
                && onBase.call() <= withPatch.call()
                && (onBase.crashed() || !withPatch.crashed());
    }

    private boolean isLeak() {
        return finding.failure().kind() == Failure.Kind.LEAK;
    }

    /** Records that the base has the bug, and returns the judgement that excuses the patch. */
    private Optional<Judgement> confirmedOnBase(Rule rule) {
        baseBugs.confirm(Signature.of(finding.failure()));
        return Optional.of(new Known(finding, rule));
    }

    private Optional<Judgement> unconfirmed(Reason reason) {
        return Optional.of(new Unconfirmed(finding, reason));
    }
}
