package dev.pagetwin.checker.model.twin;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.mm.OtherCpu;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PteRace;
import dev.pagetwin.spec.op.Raced;
import dev.pagetwin.spec.refinement.DesignPromise;
import dev.pagetwin.spec.refinement.Refinement;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Checks a model kernel against the specification step by step: results, states, invariants and hardware event
 * monitors, then internal consistency. The caller supplies the specification's state.
 */
public final class StepChecker {
    /** In place of a rejection's ordinal: the operation is enabled. */
    public static final int ENABLED = -1;

    /** The value of {@link #quickStep} for a wrong result or a violated monitor. */
    public static final int WRONG = -1;

    private final Kernel kernel;
    private final Abstraction abstraction;
    private final Oracle oracle = new Oracle();
    private final ReferenceCounts counted;
    private final OwnProperties own;
    private final Bounds bounds;
    private final EventLog log;
    private final MonitorCache monitors;
    private List<HardwareEvent> events = List.of();
    private StepListener stepListener = StepListener.NONE;
    private @Nullable LivenessCheck<Snapshot> liveness;

    /** Whether the last step's race came to its moment. */
    private boolean overlapped;

    /** The result code of the last step on a fast path. */
    private long quickAnswer;

    /** The exception of that step or of a fast check after it. */
    private @Nullable Throwable quickFailure;

    /** Registers as the kernel's hardware event listener. */
    public StepChecker(Kernel kernel, Bounds bounds) {
        this(kernel, bounds, new MonitorCache());
    }

    StepChecker(Kernel kernel, Bounds bounds, MonitorCache monitors) {
        this.monitors = monitors;

        this.kernel = kernel;
        this.bounds = bounds;
        this.own = kernel.designState() instanceof OwnProperties properties ? properties : OwnProperties.NONE;
        this.abstraction = new Abstraction(kernel.view(), bounds);
        this.counted = new ReferenceCounts(bounds);
        this.log = new EventLog(bounds, abstraction);
        kernel.setListener(log);
    }

    /** The implementation's current state, with the record of user-space stores copied from {@code spec}. */
    public Machine implMachine(Machine spec) {
        return abstraction.machine(spec);
    }

    /** The specification's state, updated with choices left to the implementation (contpte dirty bits). */
    public Machine adopted(Machine spec) {
        return abstraction.adopted(spec);
    }

    /** The implementation's current reference counts and leaked saved tags. */
    public Accounting implAccounting(Machine spec) {
        return abstraction.accounting(spec);
    }

    /** Implementation state that the specification does not model. */
    public HiddenState hiddenState() {
        return abstraction.hiddenState();
    }

    /** The raw PTEs, keyed by mm and virtual page. */
    public Map<String, Long> words(Machine spec) {
        return abstraction.words(spec);
    }

    /** Whether the implementation's PTE has {@code PTE_CONT}. */
    public boolean isFolded(MmId mm, Va va) {
        return abstraction.isFolded(mm, va);
    }

    /** Sets the listener for the steps of a run. The trials of the fast paths and of the progress check are no such steps. */
    public void setStepListener(StepListener listener) {
        stepListener = listener;
        log.stepListener = listener;
    }

    /** Runs a step without comparison. Returns its result. */
    public Result alone(Op op) {
        return run(Binding.of(op), op);
    }

    private Result run(Binding binding, Op op) {
        log.clear();
        events = List.of();
        stepListener.stepBegins();
        Result answer = Abstraction.result(ask(binding, op));
        stepListener.stepEnds();
        events = log.all();
        return answer;
    }

    private long ask(Binding binding, Op op) {
        if (!(op instanceof Raced raced)) {
            return binding.ask(kernel, op);
        }
        PteRace race = raced.race();
        OtherCpu other =
                kernel.otherCpu(race.access(), race.mm().index(), race.va().index(), race.beforeWrite(), race.number());
        HangDetector.begin(kernel.geometry());
        long answer = other.raceWith(() -> binding.ask(kernel, op));
        overlapped = other.overlapped();
        return answer;
    }

    /** The last step's hardware events (PTE writes, TLB flushes, tag writes). */
    public List<HardwareEvent> events() {
        return List.copyOf(events);
    }

    /** The invariant checker and its coverage counts. */
    public Oracle oracle() {
        return oracle;
    }

    // ---- full check of one step

    /**
     * Runs on the implementation the step that the specification just took, and compares the two.
     *
     * @param before the specification's state before the step
     * @param spec the specification's result and new state
     * @param step the step number, from 1
     * @return the first divergence, or null
     */
    public @Nullable Divergence step(Op op, Machine before, Outcome spec, long step, Compare compare) {
        return step(op, before, spec, step, compare, Scrutiny.INVARIANTS);
    }

    @Nullable
    Divergence step(Op op, Machine before, Outcome spec, long step, Compare compare, Scrutiny scrutiny) {
        boolean rejected = spec.result() instanceof Result.Rejected;
        boolean thorough = compare == Compare.STATE && (scrutiny == Scrutiny.INVARIANTS || rejected);
        Binding binding = Binding.of(op);
        List<Difference> differences = new ArrayList<>();
        try {
            if (thorough && !matchesExactly(before)) {
                differences.addAll(differences("between steps / ", before, observe(before)));
            }
            Snapshot was = thorough && rejected && !ModelSize.isLarge(bounds) && kernel.canSnapshot()
                    ? kernel.snapshot()
                    : null;
            Result answer = run(binding, op);
            boolean same = answer.equals(spec.result())
                    || answer.text().equals(spec.result().text());
            if (!same) {
                differences.add(new Difference("result", spec.result().text(), answer.text()));
            }
            if (compare == Compare.RESULTS) {
                return differences.isEmpty()
                        ? null
                        : diverges(differences, broken(before, observe(spec.machine()), () -> false), step);
            }
            if (!thorough && same && acceptQuickly(before, spec.machine(), scrutiny) == spec.machine()) {
                return null;
            }
            Observed after = compare(spec.machine(), differences);
            if (was != null && differences.isEmpty() && !was.equals(kernel.snapshot())) {
                differences.add(new Difference("internal state", "as before the rejection", "changed"));
            }
            List<String> broken = broken(before, after, differences::isEmpty);
            if (!differences.isEmpty()) {
                return diverges(differences, broken, step);
            }
            if (!broken.isEmpty()) {
                return new Divergence(FailureClass.INVARIANT, (int) step, List.of(), List.copyOf(broken));
            }
            kernel.checkRep();
            return null;
        } catch (Throwable e) {
            return threw(Thrown.caught(e), step);
        }
    }

    /** Returns the implementation's state, and adds its differences from {@code spec}. */
    private Observed compare(Machine spec, List<Difference> differences) {
        if (matchesExactly(spec)) {
            return new Observed(spec, counted.accounting());
        }
        Observed impl = observe(spec);
        differences.addAll(differences("", spec, impl));
        return impl;
    }

    // ---- races

    /** Like {@link #step}, for a step with a possible race. The specification takes the order that the implementation has. */
    public Refined race(Raced op, Machine before, long step, Compare compare) {
        return race(op, before, step, compare, Scrutiny.INVARIANTS);
    }

    Refined race(Raced op, Machine before, long step, Compare compare, Scrutiny scrutiny) {
        Refined refined = refine(op, before, step, scrutiny == Scrutiny.FRAMES ? Scrutiny.STATE : scrutiny);
        if (refined.divergence() != null || !refined.differs() || compare != Compare.STATE) {
            return refined;
        }
        // Refinement allows more than the strict comparison.
        Result answer = refined.outcome().result();
        Outcome spec = ordered(op, before, answer, op::apply);
        Divergence strict = explain(spec, answer, observe(spec.machine()), List.of(), step);
        return strict.differences().isEmpty()
                ? new Refined(new Outcome(answer, adopted(spec.machine())), /* differs= */ false, null)
                : new Refined(spec, /* differs= */ true, strict);
    }

    /** The allowed outcome that the implementation has reached, or else the one that shows best what it lacks. */
    private Outcome ordered(Raced op, Machine before, Result answer, Function<Machine, Outcome> alone) {
        HardwareEvent.Marked mark = log.mark();
        if (mark == null) {
            return alone.apply(before);
        }
        List<Outcome> allowed = op.outcomes(before, mark.contiguous(), alone);
        Outcome dirtier = null;
        for (Outcome outcome : allowed) {
            Machine actual = abstraction.machine(outcome.machine());
            if (outcome.result().equals(answer) && Refinement.brokenBy(outcome.machine(), actual) == null) {
                return outcome;
            }
            if (dirtier == null && op.lacksDirtyBit(actual, outcome.machine())) {
                dirtier = outcome;
            }
        }
        if (dirtier == null) {
            return allowed.get(0);
        }
        events.add(0, new HardwareEvent.EndedClean());
        return dirtier;
    }

    /**
     * A step with a race, after the fast checks.
     *
     * @param monitorsMet as from {@link #quickStep}, but only those that the race itself meets
     * @param mark the hardware update, or null if the access changed no PTE
     * @param overlapped whether the race came to its moment, so that there may be a later one
     */
    public record QuickRace(Result result, int monitorsMet, HardwareEvent.@Nullable Marked mark, boolean overlapped) {}

    /** Like {@link #quickStep}, for a step whose result depends on its race. */
    public QuickRace quickRace(Raced op, Machine before) {
        try {
            Result answer = Abstraction.result(runQuickly(Binding.of(op), op));
            boolean holds = monitors.judge(before, log) != WRONG
                    && oracle.judge(before, log.raceEvents()).isEmpty();
            return new QuickRace(answer, holds ? oracle.monitorsMet() : WRONG, log.mark(), overlapped);
        } catch (Throwable e) {
            quickFailure = Thrown.caught(e);
            return new QuickRace(Result.OK, WRONG, null, /* overlapped= */ false);
        }
    }

    /** The races in the blocks that the last step has written, each at its first moment. */
    public Set<PteRace> racesOfLastStep() {
        return log.isEmpty() ? Set.of() : log.races();
    }

    List<PteRace> windowsOfLastStep() {
        return log.windows();
    }

    /** Appends the last step's writes, and the blocks that they have left. */
    public void appendLastStep(LongArrayList key) {
        log.appendTo(key);
    }

    // ---- refinement

    /**
     * A step that was judged by refinement.
     *
     * @param outcome the specification's result and state, with the design's choices unless it failed
     * @param differs whether the design chose otherwise than the reference
     * @param divergence the failure, or null
     */
    public record Refined(
            Outcome outcome, boolean differs, @Nullable Divergence divergence) {}

    /** Runs a step on the implementation, and lets the specification follow it as far as {@link Refinement} allows. */
    public Refined refine(Op op, Machine before, long step) {
        return refine(op, before, step, Scrutiny.INVARIANTS);
    }

    Refined refine(Op op, Machine before, long step, Scrutiny scrutiny) {
        Binding binding = Binding.of(op);
        return refine(op, before, step, scrutiny, () -> run(binding, op));
    }

    /**
     * Like {@link #refine}, for the step that {@link #quickStep} or {@link #isRejected} has just run. A second run could
     * hide the failure of a design that is not deterministic.
     */
    public Refined refineQuickStep(Op op, Machine before, long step) {
        return refine(op, before, step, Scrutiny.INVARIANTS, () -> {
            if (quickFailure != null) {
                throw Thrown.rethrow(quickFailure);
            }
            events = log.all();
            return Abstraction.result(quickAnswer);
        });
    }

    private Refined refine(Op op, Machine before, long step, Scrutiny scrutiny, Supplier<Result> implementation) {
        Outcome specified = op.apply(before);
        try {
            Result answer = implementation.get();
            boolean sameResult = answer.equals(specified.result());
            Outcome allowed = sameResult ? specified : Refinement.outcome(op, before, answer);
            if (op instanceof Raced raced) {
                allowed = ordered(raced, before, answer, m -> Refinement.outcome(raced.alone(), m, answer));
                // A result that the race has changed is no choice of the design.
                sameResult |= log.mark() != null && answer.equals(allowed.result());
            }
            Machine spec = allowed.machine();
            Machine accepted = answer.equals(allowed.result()) ? acceptQuickly(before, spec, scrutiny) : null;
            if (accepted != null) {
                return new Refined(new Outcome(answer, adopted(accepted)), !sameResult || accepted != spec, null);
            }
            Observed design = matchesExactly(spec)
                    ? new Observed(spec, counted.accounting())
                    : new Observed(
                            Refinement.withoutFreeTags(abstraction.machineWithActualTags(spec)),
                            abstraction.accounting(spec));
            List<String> broken = brokenPromises(before, allowed, answer, design);
            if (!broken.isEmpty()) {
                return new Refined(allowed, /* differs= */ true, explain(allowed, answer, design, broken, step));
            }
            kernel.checkRep();
            return new Refined(
                    new Outcome(answer, adopted(design.machine())),
                    !sameResult || !design.machine().equals(spec),
                    null);
        } catch (Throwable e) {
            Throwable failure = Thrown.caught(e);
            Divergence thrown = threw(failure, step);

            return new Refined(
                    specified,
                    /* differs= */ true,
                    new Divergence(thrown.failure(), thrown.step(), thrown.differences(), List.of(brokenBy(failure))));
        }
    }

    /** The state with the design's choices if the checks of this scrutiny pass; null if all checks must decide. */
    private @Nullable Machine acceptQuickly(Machine before, Machine spec, Scrutiny scrutiny) {
        if (scrutiny == Scrutiny.FRAMES) {
            Machine chosen = abstraction.withActualTags(spec);
            return mapsStoredTags(chosen) && oracle.judge(before, events).isEmpty() ? chosen : null;
        }
        if (scrutiny == Scrutiny.STATE
                && matchesExactly(spec)
                && own.broken(spec).isEmpty()
                && oracle.judge(before, events).isEmpty()) {
            kernel.checkRep();
            return spec;
        }
        return null;
    }

    /** Whether each page that the last step has mapped holds the tags that its program stored. */
    private boolean mapsStoredTags(Machine m) {
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.PteWritten written
                    && m.alive(written.mm())
                    && m.mm(written.mm()).ptes().get(written.va()) instanceof Pte.Present entry
                    && !m.page(entry.page())
                            .tags()
                            .equals(m.stored(written.mm(), written.va()).tags())) {
                return false;
            }
        }
        return true;
    }

    private static String brokenBy(Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof LostMemory) {
                return "NoLeakedTagStorage";
            }
        }
        return (thrown instanceof RepError ? DesignPromise.CORE_MM : DesignPromise.RETURNS).property();
    }

    /** The violated invariants and monitors. They say more than a {@link DesignPromise}, so that is named only without them. */
    private List<String> brokenPromises(Machine before, Outcome allowed, Result answer, Observed design) {
        List<String> broken = broken(before, design, () -> differsOnlyByChoices(allowed.machine(), design));
        broken.removeIf(property -> Refinement.permits(property, design.machine(), design.accounting(), events));
        if (!broken.isEmpty()) {
            return broken;
        }
        if (!answer.equals(allowed.result())) {
            return List.of(Refinement.brokenBy(answer).property());
        }
        if (design.machine() == allowed.machine()) {
            return List.of();
        }
        DesignPromise promise = Refinement.brokenBy(allowed.machine(), design.machine());
        return promise == null ? List.of() : List.of(promise.property());
    }

    private Divergence explain(Outcome allowed, Result answer, Observed design, List<String> broken, long step) {
        List<Difference> differences = new ArrayList<>();
        if (!answer.equals(allowed.result())) {
            differences.add(new Difference("result", allowed.result().text(), answer.text()));
        }
        differences.addAll(differences("", allowed.machine(), design));
        return differences.isEmpty()
                ? new Divergence(FailureClass.INVARIANT, (int) step, List.of(), List.copyOf(broken))
                : diverges(differences, broken, step);
    }

    /** Whether the implementation is exactly in this state, and every invariant holds. If not, {@link #refine} decides. */
    public boolean needsNoRefinement(Machine spec) {
        try {
            if (!matchesExactly(spec)) {
                return false;
            }
            kernel.checkRep();
            return oracle.judge(spec, counted.accounting()).isEmpty()
                    && own.broken(spec).isEmpty();
        } catch (Throwable e) {
            quickFailure = Thrown.caught(e);
            return false;
        }
    }

    /** The properties that the design's author has added. */
    public OwnProperties ownProperties() {
        return own;
    }

    // ---- progress

    /** The {@link LivenessCheck} of the implementation's current state, which stays unchanged; null if it passes. */
    public @Nullable Stall stall() {
        LivenessCheck<Snapshot> check =
                liveness == null ? new LivenessCheck<>(Stepper.of(kernel, abstraction, bounds), bounds) : liveness;
        liveness = check;
        Snapshot state = kernel.snapshot();
        Stall stall = check.check(state);
        kernel.restore(state);
        return stall;
    }

    // ---- fast paths, for states known to match before the step

    /**
     * Runs a step, and checks its result and hardware events.
     *
     * @return the {@link Oracle#monitorsMet}; or {@link #WRONG}, for which {@link #step} from the same state has the details
     */
    public int quickStep(Binding binding, Op op, Machine before, Result expected) {
        try {
            if (!Objects.equals(Abstraction.result(runQuickly(binding, op)), expected)) {
                return WRONG;
            }
            return log.isEmpty() ? 0 : monitors.judge(before, log);
        } catch (Throwable e) {
            quickFailure = Thrown.caught(e);
            return WRONG;
        }
    }

    /** {@link #adopted} after a {@link #quickStep}; null if a hook throws. */
    public @Nullable Machine quickAdopted(Machine spec) {
        try {
            return adopted(spec);
        } catch (Throwable e) {
            quickFailure = Thrown.caught(e);
            return null;
        }
    }

    private long runQuickly(Binding binding, Op op) {
        log.clear();
        quickFailure = null;
        quickAnswer = ask(binding, op);
        return quickAnswer;
    }

    /**
     * Whether state, reference counts and leaked tags match the specification and the internal consistency check
     * passes. Does not check invariants.
     */
    public boolean isConsistent(Machine spec) {
        try {
            boolean agrees = matchesExactly(spec)
                    || (abstraction.machine(spec).equals(spec)
                            && abstraction.accounting(spec).equals(counted.accounting()));
            if (agrees) {
                kernel.checkRep();
            }
            return agrees && own.broken(spec).isEmpty();
        } catch (Throwable e) {
            quickFailure = Thrown.caught(e);
            return false;
        }
    }

    /** Whether the counters that snapshots omit are correct. Equal snapshots can hide different counts. */
    public boolean isCounted() {
        try {
            kernel.checkCounts();
            return true;
        } catch (Throwable e) {
            quickFailure = Thrown.caught(e);
            return false;
        }
    }

    /**
     * Whether the implementation rejects the operation for the expected reason. The caller checks that the state is
     * unchanged, and may do so once for many rejections.
     */
    public boolean isRejected(Op op, Rejection expected) {
        try {
            return Abstraction.isRejected(runQuickly(Binding.of(op), op), expected);
        } catch (Throwable e) {
            quickFailure = Thrown.caught(e);
            return false;
        }
    }

    /**
     * {@link #isRejected} for all operations that the specification rejects.
     *
     * @param ops operations, grouped by kind
     * @param bindings the binding of each operation
     * @param ends for each operation, the index after the last of its kind
     * @param reasons receives the ordinal of each rejection, or {@link #ENABLED}; incomplete if the result is false
     */
    public boolean rejectsAlike(Op[] ops, Binding[] bindings, int[] ends, Machine spec, int[] reasons) {
        HangDetector.begin(kernel.geometry());
        try {
            for (int from = 0; from < ops.length; from = ends[from]) {
                if (!bindings[from].rejectsAlike(kernel, ops, from, ends[from], spec, reasons)) {
                    return false;
                }
            }
            return true;
        } catch (Throwable e) {
            quickFailure = Thrown.caught(e);
            return false;
        }
    }

    // ---- observation

    /** The implementation's state as read by {@link Abstraction}. */
    private record Observed(Machine machine, Accounting accounting) {}

    /** Compares without building the implementation's state. False does not prove a difference. */
    private boolean matchesExactly(Machine spec) {
        counted.count(spec);
        return abstraction.matchesExactly(spec, counted);
    }

    private Observed observe(Machine spec) {
        Machine machine = abstraction.machine(spec);
        // The oracle recognises an unchanged state by its identity, and does not judge it again.
        return new Observed(machine.equals(spec) ? spec : machine, abstraction.accounting(spec));
    }

    private List<Difference> differences(String prefix, Machine spec, Observed impl) {
        counted.count(spec);
        Accounting derived = counted.accounting();
        if (impl.machine().equals(spec) && impl.accounting().equals(derived)) {
            return List.of();
        }
        List<Difference> found = new ArrayList<>(TreeDiff.between(spec, impl.machine()));
        found.addAll(TreeDiff.between(derived, impl.accounting()));
        return found.stream()
                .map(d -> new Difference(prefix + d.path(), d.spec(), d.impl()))
                .toList();
    }

    private boolean differsOnlyByChoices(Machine spec, Observed design) {
        if (design.machine() == spec) {
            return true;
        }
        counted.count(design.machine());
        return counted.accounting().equals(design.accounting()) && Refinement.brokenBy(spec, design.machine()) == null;
    }

    /** @param coreMmAgrees whether the mappings and counters are the specification's */
    private List<String> broken(Machine before, Observed after, BooleanSupplier coreMmAgrees) {
        List<String> broken = ModelSize.isLarge(bounds) && coreMmAgrees.getAsBoolean()
                ? oracle.judgeWithoutCounting(after.machine(), after.accounting())
                : oracle.judge(after.machine(), after.accounting());
        broken.addAll(oracle.judge(before, events));
        broken.addAll(own.broken(after.machine()));
        return broken;
    }

    private static Divergence diverges(List<Difference> differences, List<String> broken, long step) {
        return new Divergence(FailureClass.DIVERGENCE, (int) step, List.copyOf(differences), List.copyOf(broken));
    }

    private static Divergence threw(Throwable e, long step) {
        boolean rep = e instanceof RepError;
        Difference difference = rep
                ? new Difference("representation", "consistent", String.valueOf(e.getMessage()))
                : new Difference("exception", "none", Thrown.text(e));
        FailureClass failure = rep ? FailureClass.REPRESENTATION : FailureClass.CRASH;
        return new Divergence(failure, (int) step, List.of(difference), List.of());
    }
}
