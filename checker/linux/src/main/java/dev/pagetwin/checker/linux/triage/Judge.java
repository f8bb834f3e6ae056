package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.triage.Judgement.Known;
import dev.pagetwin.checker.linux.triage.Judgement.New;
import dev.pagetwin.checker.linux.triage.Judgement.Reason;
import dev.pagetwin.checker.linux.triage.Judgement.Rule;
import dev.pagetwin.checker.linux.triage.Judgement.Unconfirmed;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a kernel is to blame for a failure, be its program generated or replayed. Every run starts from the
 * initial state. Not thread-safe.
 */
public final class Judge {
    private final Runner tested;
    private final Capabilities kernel;
    private final @Nullable Runner base;
    private final BitSet changedCode;
    private final List<Signature> baseline;
    private final Stop stop;

    /** The bugs that the base has shown. */
    private final Set<Signature> ofBase = new HashSet<>();

    private @Nullable Capabilities baseFeatures;
    private Consumer<Finding> shrinkWatcher = smallest -> {};

    /**
     * @param kernel the features of the kernel under test
     * @param base the kernel without the patch, or null
     * @param changedCode the instructions of the patch; empty if they are not known
     * @param baseline known bugs. With a base they excuse no failure that repeats, and only tell when to ask it harder.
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
        this.baseline = baseline;
        this.stop = stop;
    }

    /** From now on, {@code watcher} gets each finding that is about to be shrunk, and each smaller one. */
    public void watchShrinking(Consumer<Finding> watcher) {
        shrinkWatcher = watcher;
    }

    private Finding shrink(Finding start, Predicate<Finding> wanted, Predicate<Finding> known) {
        shrinkWatcher.accept(start);
        Predicate<Finding> watched = smaller -> {
            boolean accepted = wanted.test(smaller);
            if (accepted) {
                shrinkWatcher.accept(smaller);
            }
            return accepted;
        };
        return Shrinker.shrink(tested, kernel, stop, start, watched, known);
    }

    /** Tells the judge about a bug of the base that another one has seen. */
    public void remember(Signature known) {
        ofBase.add(known);
    }

    /** A cheap first look, which needs no run of the kernel under test. Null if {@link #judge} has to decide. */
    public @Nullable Known alreadyKnown(Finding raw) {
        if (base == null) {
            return excusesAll(raw.failure()) ? new Known(raw, Rule.BASELINE) : null;
        }
        return failsAlike(base, raw.alone()) ? known(raw, Rule.SAME_ON_BASE) : null;
    }

    /** Whether every failure with this title is known, whatever its program. */
    boolean excusesAll(Failure failure) {
        return base == null && baseline.contains(Signature.of(failure));
    }

    /** Whether a leak counter that grew in a few runs stops growing in more. That is a cache, and no failure. */
    public boolean isCache(Finding raw) {
        return raw.failure().kind() == Failure.Kind.LEAK
                && LeakCounter.holdsCaches(raw.failure().subject())
                && raw.repeatedOn(tested) == null;
    }

    /** Confirms a failure, shrinks it if asked to, and compares the two kernels on the result. */
    public Judgement judge(Finding raw, boolean shrink) {
        if (raw.failure().kind() == Failure.Kind.REGRESSION && base != null) {
            return new Regressions(tested, base, kernel, stop).judge(raw, shrink);
        }
        Finding alone = raw.alone().repeatedOn(tested);
        Finding found = alone != null || raw.earlier().isEmpty() ? alone : raw.repeatedOn(tested);
        if (found == null) {
            return listed(raw) || base != null && seen(raw)
                    ? new Known(raw, base == null ? Rule.BASELINE : Rule.KNOWN_AND_UNREPEATABLE)
                    : new Unconfirmed(raw, Reason.DOES_NOT_REPEAT);
        }
        Runner unpatched = base;
        if (unpatched == null) {
            Finding shrunk = shrink ? shrink(found, any -> true, this::listed) : found;
            return listed(shrunk) ? new Known(shrunk, Rule.BASELINE) : unlessInterrupted(new New(shrunk));
        }
        if (failsAlike(unpatched, found)) {
            return known(found, Rule.SAME_ON_BASE);
        }
        Finding crash = found.crashOnlyOn(tested, unpatched);
        if (crash != null) {
            return judge(crash, shrink);
        }
        if (!shrink) {
            return compare(unpatched, found);
        }
        Finding shrunk = shrink(found, any -> true, any -> false);
        if (failsAlike(unpatched, shrunk)) {
            if (shrunk.failure().source().inKernel() && !runsPatch(unpatched, shrunk)) {
                // The crash needs none of the calls that run the patch. On the base, these only hide it.
                return known(shrunk, Rule.SAME_ON_BASE);
            }
            // Shrinking has slipped into a bug of the base. Asking the base at each step is slower, but cannot.
            remember(shrunk.signature());
            shrunk = shrink(found, next -> !failsAlike(unpatched, next), any -> false);
        }
        return compare(unpatched, shrunk);
    }

    /** The base does not fail alike on exactly these programs. */
    private Judgement compare(Runner unpatched, Finding finding) {
        if (stop.requested()) {
            return new Unconfirmed(finding, Reason.INTERRUPTED);
        }
        Failure ours = finding.failure();
        Finding cut = finding.cut();
        boolean familiar = seen(finding) || listed(finding);
        if (familiar && !runsPatch(unpatched, cut)) {
            return known(finding, Rule.NO_CHANGED_CODE);
        }
        int readings = cut.readingsOn(tested);
        if (familiar && ours.crashed() && ours.call() == 0 && readings > 0) {
            // The crash has come while a leak check repeated the calls, so the base gets as many runs.
            Failure late = cut.runOn(unpatched, Runner.LEAK_READINGS).failure();
            if (late != null && late.sameAs(ours) && late.crashed()) {
                return known(finding, Rule.SAME_ON_BASE);
            }
            if (late != null && late.kind() == Failure.Kind.LEAK) {
                return new Unconfirmed(finding, Reason.BASE_FAILS_OTHERWISE);
            }
        }
        Failure theirs = otherThanLeak(unpatched, cut);
        if (theirs != null) {
            if (lacksFeature(unpatched, finding)) {
                return new New(finding);
            }
            if (theirs.crashed() || failsToo(ours, theirs)) {
                remember(Signature.of(theirs));
                return new Known(finding, Rule.BASE_FAILS_TOO);
            }
            if (theirs.source() != ours.source()) {
                return new Unconfirmed(finding, Reason.BASE_FAILS_OTHERWISE);
            }
        }
        Finding retimed = Timing.vary(unpatched, cut, variant -> showsAgain(unpatched, variant, readings));
        if (retimed != null) {
            return errorPaths(tested, finding) > errorPaths(unpatched, retimed)
                    ? new Unconfirmed(finding, Reason.MORE_ERROR_PATHS)
                    : new Known(finding, Rule.OTHER_TIMING);
        }
        if (failsWithOtherFrames(unpatched, cut, readings)) {
            return known(finding, Rule.OTHER_FRAMES);
        }
        if (familiar && otherSettings(cut).anyMatch(other -> excuses(unpatched, other))) {
            return known(finding, Rule.OTHER_SETTINGS);
        }
        if (familiar && !cut.equals(finding) && otherThanLeak(unpatched, finding) != null) {
            return new Unconfirmed(finding, Reason.BASE_FAILS_LATER);
        }
        return seen(finding) && ours.source().inKernel()
                ? new Unconfirmed(finding, Reason.NEW_PATH_TO_KNOWN_CRASH)
                : unlessInterrupted(new New(finding));
    }

    /** Only the base can run a line that the patch deletes. */
    private boolean runsPatch(Runner unpatched, Finding finding) {
        BitSet old = unpatched.image().changedCode();
        return changedCode.isEmpty()
                || tested.coverageOf(finding.programs()).intersects(changedCode)
                || !old.isEmpty() && unpatched.coverageOf(finding.programs()).intersects(old);
    }

    private static @Nullable Failure otherThanLeak(Runner runner, Finding finding) {
        Failure failure = finding.runOn(runner, Runner.FEW_LEAK_READINGS).failure();
        return failure == null || failure.kind() == Failure.Kind.LEAK ? null : failure;
    }

    /** The same failure at the same call. Of a leak, at least as much: a smaller one hides nothing. */
    private static boolean failsAlike(Runner runner, Finding finding) {
        return failsAlike(runner, finding, Runner.FEW_LEAK_READINGS);
    }

    private static boolean failsAlike(Runner runner, Finding finding, int readings) {
        Failure ours = finding.failure();
        Finding same = finding.in(finding.runOn(runner, readings));
        return same != null
                && same.failure().call() == ours.call()
                && same.failure().amount() >= ours.amount()
                && (same.failure().crashed() || !ours.crashed());
    }

    /** The same oracle fails no later. A wrong value of the base does not explain a crash that follows it. */
    private static boolean failsToo(Failure ours, Failure theirs) {
        return theirs.source() == ours.source()
                && theirs.call() <= ours.call()
                && (theirs.crashed() || !ours.crashed());
    }

    /** Whether a kernel has the failure on another program. A leak of another size is another leak. */
    private static boolean showsAgain(Runner runner, Finding variant) {
        return showsAgain(runner, variant, Runner.FEW_LEAK_READINGS);
    }

    private static boolean showsAgain(Runner runner, Finding variant, int readings) {
        Failure ours = variant.failure();
        return variant.runOn(runner, readings).failures().stream()
                .anyMatch(theirs -> ours.kind() == Failure.Kind.LEAK
                        ? theirs.sameAs(ours) && theirs.amount() == ours.amount()
                        : failsToo(ours, theirs));
    }

    /** Not for a leak: the added program could fill a cache, which a few readings cannot tell from one. */
    private boolean failsWithOtherFrames(Runner unpatched, Finding finding, int readings) {
        long limit = unpatched.cost() + Timing.BUDGET;
        return finding.failure().kind() != Failure.Kind.LEAK
                && Disturbance.SWEEP.stream()
                        .takeWhile(any -> unpatched.cost() < limit && !stop.requested())
                        .anyMatch(disturbance -> failsAlike(unpatched, disturbance.applyTo(finding), readings));
    }

    /** With other settings the base fails alike, and the patch adds nothing to its leak. */
    private boolean excuses(Runner unpatched, Finding other) {
        return failsAlike(unpatched, other)
                && (other.failure().kind() != Failure.Kind.LEAK
                        || showsAgain(unpatched, other) && showsAgain(tested, other));
    }

    /** In how many places of its calls a failed allocation causes a leak. One that the base has must not hide another. */
    private static long errorPaths(Runner runner, Finding finding) {
        return finding.failure().kind() == Failure.Kind.LEAK
                ? Timing.allocations(runner, finding)
                        .filter(other -> showsAgain(runner, other))
                        .count()
                : 0;
    }

    /** A base that does not have a call fails on it, which says nothing about the patch that adds it. */
    private boolean lacksFeature(Runner unpatched, Finding finding) {
        Capabilities features = baseFeatures == null ? FeatureProbe.features(unpatched) : baseFeatures;
        baseFeatures = features;
        return finding.programs().stream().anyMatch(program -> features.lacks(program) != null);
    }

    private Stream<Finding> otherSettings(Finding finding) {
        Call setup = finding.program().setup();
        // A small device is soon half full, and the kernel then frees slots early.
        Stream<Call> devices = Arg.SWAP.words().stream().map(device -> setup.with(Arg.SWAP, device));
        Stream<Call> others = Stream.of(
                setup.with(Arg.ZSWAP, !setup.has(Arg.ZSWAP)),
                setup.with(Arg.READAHEAD, setup.is(Arg.READAHEAD, "none") ? "vma" : "none"),
                setup.with(Arg.MGLRU, !setup.has(Arg.MGLRU)));
        return Stream.concat(others, devices)
                .map(other -> new Program(other, finding.program().calls()))
                .filter(program -> kernel.lacks(program) == null && program.equals(program.defined()))
                .map(finding::with);
    }

    private boolean seen(Finding finding) {
        return ofBase.stream().anyMatch(known -> known.covers(finding.signature()));
    }

    boolean listed(Finding finding) {
        return baseline.stream().anyMatch(known -> known.covers(finding.signature()));
    }

    private Known known(Finding finding, Rule rule) {
        remember(Signature.of(finding.failure()));
        return new Known(finding, rule);
    }

    /** Shrinking that was cut short may have stopped before it showed the bug to be a known one. */
    private Judgement unlessInterrupted(New judgement) {
        return stop.requested() ? new Unconfirmed(judgement.finding(), Reason.INTERRUPTED) : judgement;
    }
}
