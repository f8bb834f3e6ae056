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
 * Asks whether the base has a bug, although the failing programs themselves do not show it there. The patch is blamed
 * only if no variation of them shows the bug on the base.
 */
final class BaseInquiry {
    /**
     * The work on nearby programs for a failure that resembles one of the base's, in calls. See {@link Runner#cost()}.
     */
    private static final int NEARBY_BUDGET = 120_000;

    /** The same limit for any other failure. The search may not have met a bug of the base yet. */
    private static final int SHORT_NEARBY_BUDGET = 12_000;

    /**
     * The limit for each sweep that must finish before a failure is shown. It only bounds programs whose calls are very
     * slow.
     */
    private static final int CLEARING_BUDGET = 500_000;

    /** The work on nearby programs grows with the square of the calls. No budget would clear a longer program. */
    private static final int MAX_CLEARED_CALLS = 24;

    private static final Set<Failure.Kind> CORRUPTIONS = EnumSet.of(
            Failure.Kind.LOST_DATA, Failure.Kind.LOST_TAGS, Failure.Kind.WRONG_DATA, Failure.Kind.WRONG_TAGS);

    private final Runner tested;
    private final Runner base;
    private final Capabilities kernel;
    private final BaseKnowledge known;
    private final Stop stop;
    private final Finding finding;

    /** The finding without the calls after its failure. */
    private final Finding cut;

    /** How often the leak counters are read in a run of a variant. */
    private final int readings;

    private final List<Attempt.OnBase> attempts = new ArrayList<>();

    /** Whether another timing of the programs has shown a possible security bug of the base. */
    private boolean timingHarmsBase;

    BaseInquiry(Runner tested, Runner base, Capabilities kernel, BaseKnowledge known, Stop stop, Finding finding) {
        this.tested = tested;
        this.base = base;
        this.kernel = kernel;
        this.known = known;
        this.stop = stop;
        this.finding = finding;
        this.cut = finding.cut();
        this.readings = cut.readingsOn(tested);
    }

    /** Asks the questions in order, the cheap ones first, until one has an answer. */
    TriageResult judge() {
        Judgement judgement = lateCrash()
                .or(this::otherFailure)
                .or(this::otherSlabCache)
                .or(this::otherTiming)
                .or(this::otherFrames)
                .or(this::otherSettings)
                .or(this::laterFailure)
                .orElseGet(this::nearbyPrograms);
        return new TriageResult(judgement, List.<Attempt>copyOf(attempts));
    }

    boolean timingHarmsBase() {
        return timingHarmsBase;
    }

    /** A crash may come only while a leak check repeats the calls. The base then gets as many runs. */
    private Optional<Judgement> lateCrash() {
        Failure failure = finding.failure();
        if (!known.covers(finding) || !failure.crashed() || failure.call() != 0 || readings == 0) {
            return Optional.empty();
        }
        Failure onBase = cut.runOn(base, Runner.LEAK_READINGS).failure();
        boolean crashes = onBase != null && onBase.sameAs(failure) && onBase.crashed();
        boolean leaks = onBase != null && onBase.kind() == Failure.Kind.LEAK;
        log(Question.MORE_REPETITIONS, crashes || leaks ? Answer.FAILS : Answer.NOT_SHOWN);
        if (crashes) {
            return confirmedOnBase(Rule.SAME_ON_BASE);
        }
        return leaks ? unconfirmed(Reason.BASE_FAILS_OTHERWISE) : Optional.empty();
    }

    /** The base may fail on the same programs in another way. */
    private Optional<Judgement> otherFailure() {
        Failure onBase = baseFailureExceptLeak(cut);
        if (onBase == null) {
            log(Question.OTHER_FAILURE, Answer.NOT_SHOWN);
            return Optional.empty();
        }
        if (known.lacksACall(base, finding)) {
            log(Question.OTHER_FAILURE, Answer.LACKS_A_CALL);
            return Optional.of(new New(finding));
        }
        log(Question.OTHER_FAILURE, Answer.FAILS);
        if (onBase.crashed() || explains(onBase, finding.failure())) {
            known.confirm(Signature.of(onBase));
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
    private Optional<Judgement> otherSlabCache() {
        if (!isSlabLeak(finding.failure())) {
            return Optional.empty();
        }
        List<Failure> withPatch = cut.runOn(tested, Runner.LEAK_READINGS).allFailures();
        for (Failure onBase : cut.runOn(base, Runner.LEAK_READINGS).allFailures()) {
            boolean moved = isSlabLeak(onBase) && withPatch.stream().noneMatch(onBase::sameAs);
            if (moved && onBase.amount() >= finding.failure().amount()) {
                log(Question.OTHER_SLAB_CACHE, Answer.FAILS);
                return confirmedOnBase(Rule.BASE_FAILS_TOO);
            }
        }
        log(Question.OTHER_SLAB_CACHE, Answer.NOT_SHOWN);
        return Optional.empty();
    }

    private boolean isSlabLeak(Failure failure) {
        return failure.kind() == Failure.Kind.LEAK
                && LeakCounter.named(failure.subject(), kernel.pageSize())
                        .filter(LeakCounter::slab)
                        .isPresent();
    }

    private Optional<Judgement> otherTiming() {
        int budget = deservesClearing() ? CLEARING_BUDGET : Timing.BUDGET;
        Finding retimed = sweep(Question.OTHER_TIMING, budget, Timing.variants(base, cut, budget), this::showsRetimed);
        if (retimed == null) {
            return Optional.empty();
        }
        if (leakingErrorPaths(tested, finding) > leakingErrorPaths(base, retimed)) {
            return unconfirmed(Reason.MORE_ERROR_PATHS);
        }
        return Optional.of(new Known(finding, Rule.OTHER_TIMING));
    }

    private boolean showsRetimed(Finding variant) {
        List<Failure> failures = variant.runOn(base, readings).allFailures();
        timingHarmsBase |= failures.stream().anyMatch(found -> found.sensitive() && found.kind() != Failure.Kind.LEAK);
        return includes(failures, variant.failure());
    }

    /** Counts the allocations whose failure causes the leak. One that the base has must not hide another. */
    private long leakingErrorPaths(Runner runner, Finding leak) {
        if (!isLeak()) {
            return 0;
        }
        return Timing.allocations(runner, leak)
                .filter(variant -> showsAgain(runner, variant))
                .count();
    }

    private Optional<Judgement> otherFrames() {
        if (isLeak()) {
            // The added program could fill a cache, which a few readings cannot tell from a leak.
            return Optional.empty();
        }
        Stream<Finding> variants = Disturbance.SWEEP.stream().map(disturbance -> disturbance.applyTo(cut));
        Finding disturbed = sweepWithin(
                Question.OTHER_FRAMES, Timing.BUDGET, variants, variant -> variant.failsAlikeOn(base, readings));
        return disturbed == null ? Optional.empty() : confirmedOnBase(Rule.OTHER_FRAMES);
    }

    private Optional<Judgement> otherSettings() {
        if (!known.covers(finding)) {
            return Optional.empty();
        }
        Stream<Finding> variants = otherSetups().stream()
                .map(setup -> new Program(setup, cut.program().calls()))
                .filter(program -> kernel.lacks(program) == null && program.equals(program.defined()))
                .map(cut::with);
        Finding other = sweep(
                Question.OTHER_SETTINGS,
                Integer.MAX_VALUE,
                variants,
                variant -> variant.failsAlikeOn(base) && patchAddsNoLeak(variant));
        return other == null ? Optional.empty() : confirmedOnBase(Rule.OTHER_SETTINGS);
    }

    private List<Call> otherSetups() {
        Call setup = cut.program().setup();
        List<Call> setups = new ArrayList<>();
        setups.add(setup.with(Arg.ZSWAP, !setup.has(Arg.ZSWAP)));
        setups.add(setup.with(Arg.READAHEAD, setup.is(Arg.READAHEAD, "none") ? "vma" : "none"));
        setups.add(setup.with(Arg.MGLRU, !setup.has(Arg.MGLRU)));
        // A small device is soon half full, and the kernel then frees slots early.
        Arg.SWAP.words().forEach(device -> setups.add(setup.with(Arg.SWAP, device)));
        return setups;
    }

    private boolean patchAddsNoLeak(Finding variant) {
        return !isLeak() || showsAgain(base, variant) && showsAgain(tested, variant);
    }

    /** The base may show a known bug only in the calls after the failure. */
    private Optional<Judgement> laterFailure() {
        if (!known.covers(finding) || cut.equals(finding)) {
            return Optional.empty();
        }
        boolean failsLater = baseFailureExceptLeak(finding) != null;
        log(Question.LATER_CALLS, failsLater ? Answer.FAILS : Answer.NOT_SHOWN);
        return failsLater ? unconfirmed(Reason.BASE_FAILS_LATER) : Optional.empty();
    }

    /**
     * A harmless patch can make a bug of the base easier to reach, so that the base needs one call more, or another
     * order.
     */
    private Judgement nearbyPrograms() {
        if (finding.failure().kind() == Failure.Kind.BROKEN_PROMISE) {
            // The call runs in a thread and on a page of its own, so no other call can change its result.
            return new New(finding, !timingHarmsBase);
        }
        if (sweepWithin(Question.NEARBY_PROGRAMS, nearbyBudget(), nearby(), variant -> hasBugOfBase(variant.program()))
                != null) {
            return new Unconfirmed(finding, Reason.BASE_FAILS_NEARBY);
        }
        // Nearby programs keep the delays and the fail-nth of the patched kernel, which may miss on the base.
        boolean ruledOut = finished(Question.NEARBY_PROGRAMS) && !Timing.matters(cut);
        if (!ruledOut
                && known.isConfirmed(finding)
                && finding.failure().source().inKernel()) {
            return new Unconfirmed(finding, Reason.NEW_PATH_TO_KNOWN_CRASH);
        }
        boolean retimes = Timing.matters(cut) && deservesClearing() && isCleared();
        if (retimes
                && sweepWithin(Question.NEARBY_TIMING, CLEARING_BUDGET, nearby(), this::hasBugOfBaseRetimed) != null) {
            return new Unconfirmed(finding, Reason.BASE_FAILS_NEARBY);
        }
        return new New(finding, isCleared());
    }

    private Stream<Finding> nearby() {
        return NearbyPrograms.of(cut.program(), known.exampleCalls(finding.failure()), kernel)
                .map(cut::with);
    }

    private int nearbyBudget() {
        if (deservesClearing()) {
            return CLEARING_BUDGET;
        }
        return known.resembles(finding) ? NEARBY_BUDGET : SHORT_NEARBY_BUDGET;
    }

    /** Whether the failure stays private unless the sweeps finish, and is short enough for that. */
    private boolean deservesClearing() {
        return finding.failure().sensitive()
                && known.resembles(finding)
                && cut.program().calls().size() <= MAX_CLEARED_CALLS;
    }

    /** Whether the sweeps so far leave no reason to keep the failure private. */
    private boolean isCleared() {
        // A replay tries other timings, so even the file of a harmless failure would show that bug.
        if (timingHarmsBase) {
            return false;
        }
        if (!finding.failure().sensitive()) {
            return true;
        }
        // Only the last program is retimed together with its nearby programs.
        boolean timingSwept = !Timing.matters(cut)
                || deservesClearing()
                        && cut.earlier().isEmpty()
                        && finished(Question.OTHER_TIMING)
                        && finished(Question.NEARBY_TIMING);
        return !known.resembles(finding) || timingSwept && finished(Question.NEARBY_PROGRAMS);
    }

    private boolean finished(Question question) {
        return attempts.stream()
                .noneMatch(attempt -> attempt.question() == question && attempt.answer() == Answer.UNFINISHED);
    }

    /** A nearby program that fails with the recorded timing has been judged already: it shows another bug. */
    private boolean hasBugOfBaseRetimed(Finding nearby) {
        return Timing.nearest(base, nearby).stream().anyMatch(retimed -> hasBugOfBase(retimed.program()))
                && !failsWith(base, nearby.program());
    }

    private boolean hasBugOfBase(Program nearby) {
        return isSameBugOnBase(nearby) || corruptsSamePageWithOwnCalls(nearby);
    }

    /**
     * The title of a wrong value depends on what the specification allowed before. After {@code MADV_FREE}, a lost tag
     * reads as a discarded page, and the data that is still there as wrong. So any wrong value counts if the base needs
     * no call but the program's own.
     */
    private boolean corruptsSamePageWithOwnCalls(Program nearby) {
        Violation.Mismatch withPatch = finding.failure().mismatch();
        if (withPatch == null
                || !CORRUPTIONS.contains(finding.failure().kind())
                || nearby.calls().size() > cut.program().calls().size()) {
            return false;
        }
        Outcome outcome = cut.with(nearby).runOn(base, 0);
        Failure onBase = outcome.failure();
        if (onBase == null || !outcome.program().equals(nearby) || !CORRUPTIONS.contains(onBase.kind())) {
            return false;
        }
        Violation.Mismatch withoutPatch = onBase.mismatch();
        return withoutPatch != null
                && page(nearby, onBase, withoutPatch) == page(cut.program(), finding.failure(), withPatch);
    }

    /** The page of a wrong value, counted from the start of the address space. */
    private static int page(Program program, Failure failure, Violation.Mismatch value) {
        Call read = program.calls().get(failure.call() - 1);
        return read.va() + read.get(Arg.OFF) + value.page();
    }

    /**
     * The title alone would let any old bug excuse a new one: the added call may trigger the old bug by itself. So the
     * base must need the calls that the patched kernel needs. The title of a crash says more, and most of the calls are
     * enough.
     */
    private boolean isSameBugOnBase(Program nearby) {
        if (!failsWith(base, nearby)
                || !patchAddsNoLeak(cut.with(nearby))
                || cut.with(nearby).repeatedOn(base) == null) {
            return false;
        }
        List<Step> steps = cut.program().steps();
        int neededOnlyWithPatch = 0;
        for (Step step : steps) {
            if (nearby.steps().contains(step)
                    && failsWith(base, without(nearby, step))
                    && !failsWith(tested, without(cut.program(), step))) {
                neededOnlyWithPatch++;
            }
        }
        return finding.failure().source().inKernel()
                ? 2 * neededOnlyWithPatch < steps.size()
                : neededOnlyWithPatch == 0;
    }

    private static Program without(Program program, Step step) {
        List<Step> steps = new ArrayList<>(program.steps());
        steps.remove(step);
        return Program.of(program.setup(), steps).defined();
    }

    /** Whether a kernel has a failure with this title, at any call of a program. */
    private boolean failsWith(Runner runner, Program program) {
        Finding variant = cut.with(program);
        return variant.in(variant.runOn(runner, readings)) != null;
    }

    /** Like {@link #sweep}, for variants that do not end by themselves when the budget is spent. */
    private @Nullable Finding sweepWithin(
            Question question, int budget, Stream<Finding> variants, Predicate<Finding> shows) {
        long limit = base.cost() + budget;
        return sweep(question, budget, variants.takeWhile(variant -> base.cost() < limit), shows);
    }

    /**
     * Returns the first variant in which the base shows the bug, or null. A sweep that spends its budget is logged as
     * unfinished.
     */
    private @Nullable Finding sweep(Question question, int budget, Stream<Finding> variants, Predicate<Finding> shows) {
        long limit = base.cost() + budget;
        Noise.Decision<Finding> decision =
                Noise.decide(variants, variant -> Noise.Sighting.of(shows.test(variant)), stop);
        if (decision.isReal() && base.cost() >= limit) {
            attempts.add(new Attempt.OnBase(question, decision.answered(), Answer.UNFINISHED));
        } else if (decision.answered() > 0 || !decision.isReal()) {
            attempts.add(Attempt.OnBase.of(question, decision));
        }
        return decision.witness();
    }

    private void log(Question question, Answer answer) {
        attempts.add(new Attempt.OnBase(question, 0, answer));
    }

    private @Nullable Failure baseFailureExceptLeak(Finding programs) {
        Failure failure = programs.runOn(base, Runner.FEW_LEAK_READINGS).failure();
        return failure == null || failure.kind() == Failure.Kind.LEAK ? null : failure;
    }

    /** Whether a kernel has the failure in a variant. A leak of another size is another leak. */
    private boolean showsAgain(Runner runner, Finding variant) {
        return includes(variant.runOn(runner, readings).allFailures(), variant.failure());
    }

    private boolean includes(List<Failure> failures, Failure expected) {
        if (isLeak()) {
            return failures.stream().anyMatch(found -> found.sameAs(expected) && found.amount() == expected.amount());
        }
        return failures.stream().anyMatch(found -> explains(found, expected));
    }

    /**
     * Whether the same oracle fails on the base, and no later. A wrong value does not explain a crash that follows it.
     */
    private static boolean explains(Failure onBase, Failure withPatch) {
        return onBase.source() == withPatch.source()
                && onBase.call() <= withPatch.call()
                && (onBase.crashed() || !withPatch.crashed());
    }

    private boolean isLeak() {
        return finding.failure().kind() == Failure.Kind.LEAK;
    }

    private Optional<Judgement> confirmedOnBase(Rule rule) {
        known.confirm(Signature.of(finding.failure()));
        return Optional.of(new Known(finding, rule));
    }

    private Optional<Judgement> unconfirmed(Reason reason) {
        return Optional.of(new Unconfirmed(finding, reason));
    }
}
