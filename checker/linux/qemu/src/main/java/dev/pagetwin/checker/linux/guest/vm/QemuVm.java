package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.vm.Protocol.Request;
import dev.pagetwin.checker.linux.guest.vm.Protocol.Snapshot;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A {@link Vm} that runs a real kernel in QEMU.
 *
 * <p>It has two ways of returning to an earlier state. Normally the QEMU plugin saves and restores snapshots. If this
 * QEMU cannot do that, the VM boots again and repeats the requests that led to the state, which works because the guest
 * is deterministic. {@link #slowBecause} then gives the reason.
 */
final class QemuVm implements Vm {
    /**
     * The empty program, which warms the kernel up. A bug that shows during the warm-up has no counterexample, so the
     * warm-up runs as little of the kernel as it can.
     */
    private static final Program EMPTY = new Program(Call.of(CallType.SETUP), List.of());

    /** A program that has paused after {@code calls} calls, and its trace so far. */
    private record Pause(Program program, int calls, Trace trace) {
        /** Whether a program has the same setup, and starts with the calls that have already run. */
        boolean isContinuedBy(Program next) {
            return next.setup().equals(program.setup())
                    && next.uses(Arg.RACE) == program.uses(Arg.RACE)
                    && next.calls().size() >= calls
                    && next.calls().subList(0, calls).equals(program.calls().subList(0, calls));
        }
    }

    /**
     * A state of the guest, as a linked list of the requests that lead to it from the initial state.
     *
     * @param before the state before the last request; null for the initial state
     * @param pause the paused program, or null if there is none
     */
    private record State(
            @Nullable State before,
            byte[] request,
            @Nullable Pause pause) {}

    /**
     * The results of a short run. They depend on memory, the clock, timers and interrupts, so two runs from one
     * snapshot give equal samples only if the snapshot restores all of those.
     */
    private record Sample(String completion, long runInstructions, long settleInstructions, Trace.End end) {}

    private static final State INITIAL = new State(/* before= */ null, new byte[0], /* pause= */ null);

    private final VmConfig config;
    /** Why this VM must boot again to return to a state; null if snapshots work. */
    private final @Nullable String slowBecause;

    private Guest guest;
    /** The state that the guest is in. */
    private State state = INITIAL;
    /** The state to which {@link #restore} returns. */
    private State savedState = INITIAL;

    QemuVm(VmConfig config, Guest guest, @Nullable String slowBecause) {
        this.config = config;
        this.guest = guest;
        this.slowBecause = slowBecause;
    }

    /** Boots, and tests the snapshots. */
    static QemuVm boot(VmConfig config) {
        Guest guest = initialState(config);
        // What this QEMU lacks for snapshots, or null if it can take them.
        String lacking = guest.lacking();
        if (lacking != null) {
            return new QemuVm(config, guest, "QEMU lacks " + lacking + "; also, only 8 MB of free pages hold tags");
        }
        // A kernel that has crashed during its boot cannot be tested. The caller sees the crash in the boot trace.
        String failure = guest.alive() ? testSnapshots(config, guest) : null;
        if (failure == null) {
            return new QemuVm(config, guest, /* slowBecause= */ null);
        }
        guest.close();
        return new QemuVm(config, initialState(config), "QEMU's snapshots failed their test: " + failure);
    }

    /**
     * Boots a guest, runs the warm-up program for swapon and one-time allocations, and fills free pages with stale
     * data.
     */
    static Guest initialState(VmConfig config) {
        Guest guest = Guest.boot(config);
        // Without snapshots, the executor itself has to put stale tags on free pages.
        boolean canTakeSnapshots = guest.lacking() == null;
        int withTags = canTakeSnapshots ? 0 : 1;
        for (byte[] request : List.of(
                Protocol.run(EMPTY, /* profile= */ false, Protocol.NO_CALL),
                Protocol.request(Request.SETTLE, 0),
                Protocol.request(Request.SCRIBBLE, withTags))) {
            if (guest.alive()) {
                guest.exchange(request, guest.bootTrace());
            }
        }
        return guest;
    }

    /** Saves the initial state and runs twice from it. Returns what went wrong, or null if snapshots work. */
    private static @Nullable String testSnapshots(VmConfig config, Guest guest) {
        try {
            guest.send(Protocol.request(Request.SAVE, Snapshot.INITIAL.ordinal()));
            QemuVm vm = new QemuVm(config, guest, /* slowBecause= */ null);
            return vm.sample().equals(vm.sample()) ? null : "two runs from one snapshot differ";
        } catch (GuestException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private boolean hasSnapshots() {
        return slowBecause == null;
    }
    
    /** Runs the warm-up program, and returns to the initial state. */
    private Sample sample() {
        Trace run = run(EMPTY, /* profile= */ false);
        Trace settled = guest.alive() ? settle() : run;
        reset();
        return new Sample(String.valueOf(run.completion(0)), run.instructions(), settled.instructions(), settled.end());
    }

    @Override
    public Trace bootTrace() {
        return guest.bootTrace();
    }

    @Override
    public int pageSize() {
        return guest.pageSize();
    }

    @Override
    public void reset() {
        savedState = INITIAL;
        restore();
    }

    @Override
    public void save() {
        // The initial state and the saved state already have snapshots.
        if (hasSnapshots() && state != savedState && state != INITIAL) {
            guest.send(Protocol.request(Request.SAVE, Snapshot.POINT.ordinal()));
        }
        savedState = state;
    }

    @Override
    public void restore() {
        if (state == savedState) {
            return;
        }
        state = savedState;
        if (hasSnapshots()) {
            guest.restore(savedState == INITIAL ? Snapshot.INITIAL : Snapshot.POINT);
            return;
        }
        rebootAndReplay();
    }

    /** Reaches the saved state without a snapshot: boots again, and repeats the requests that led to it. */
    private void rebootAndReplay() {
        guest.close();
        guest = initialState(config);
        List<byte[]> requests = new ArrayList<>();
        for (State step = savedState; step != null && step != INITIAL; step = step.before()) {
            requests.add(0, step.request());
        }
        requests.forEach(request -> guest.exchange(request, new Trace()));
    }

    /** @throws IllegalArgumentException if a program is paused, and this one does not continue it */
    @Override
    public Trace run(Program program, boolean profile) {
        return exchange(Protocol.run(program, profile, Protocol.NO_CALL), traceSoFar(program));
    }

    /** @throws IllegalArgumentException if a program is paused, and this one does not continue it */
    @Override
    public Trace run(Program program, Hooks hooks) {
        guest.install(hooks);
        return run(program, /* profile= */ false);
    }

    /**
     * @throws IllegalArgumentException if {@code calls} is not the end of a later step, or the program does not
     *     continue the paused one
     */
    @Override
    public Trace runTo(Program program, int calls, boolean profile) {
        Pause earlier = state.pause();
        boolean alreadyPassed = earlier != null && calls <= earlier.calls();
        if (alreadyPassed || !endsStep(program, calls)) {
            throw new IllegalArgumentException("found call " + calls + ", expected the end of a later step");
        }
        Trace trace = exchange(Protocol.run(program, profile, calls + 1), traceSoFar(program));
        if (trace.end() == Trace.End.PAUSED) {
            state = new State(state.before(), state.request(), new Pause(program, calls, trace));
        }
        return trace;
    }

    /**
     * Whether a step ends after this many calls, so that the program can pause there. A step is one call together with
     * the calls that race with it. The first call's argument {@link Arg#RACE} says how many racing calls follow.
     */
    private static boolean endsStep(Program program, int calls) {
        int end = 0;
        while (end < Math.min(calls, program.calls().size())) {
            end += 1 + program.calls().get(end).get(Arg.RACE);
        }
        return end == calls;
    }

    /**
     * The trace to which a run of the program adds. If a program is paused, this is a copy of its trace. Otherwise it
     * is empty.
     */
    private Trace traceSoFar(Program program) {
        Pause pause = state.pause();
        if (pause == null) {
            return new Trace();
        }
        if (!pause.isContinuedBy(program)) {
            throw new IllegalArgumentException("found another program, expected a continuation of the paused one");
        }
        return new Trace(pause.trace());
    }

    @Override
    public Trace settle() {
        return betweenPrograms(Protocol.request(Request.SETTLE, 0));
    }

    @Override
    public Trace read(String path) {
        return betweenPrograms(Protocol.read(path));
    }

    /** @throws GuestException if the guest cannot write the file */
    @Override
    public void write(String path, byte[] content) {
        for (byte[] request : Protocol.write(path, content)) {
            Trace trace = betweenPrograms(request);
            if (trace.end() != Trace.End.DONE || !trace.errors().isEmpty()) {
                throw new GuestException("the guest cannot write " + path);
            }
        }
    }

    @Override
    public Trace execute(int delay) {
        return betweenPrograms(Protocol.request(Request.EXECUTE, delay));
    }

    @Override
    public Trace proceed() {
        // A user's program is never saved while it runs, so this request need not be recorded in the state.
        return guest.exchange(Protocol.request(Request.PROCEED, 0), new Trace());
    }

    /** Sends a request that is not allowed while a program is paused. */
    private Trace betweenPrograms(byte[] request) {
        if (state.pause() != null) {
            throw new IllegalStateException("a program is paused");
        }
        return exchange(request, new Trace());
    }

    /** Sends a request and collects the answer. The request is recorded, so that the new state can be rebuilt. */
    private Trace exchange(byte[] request, Trace trace) {
        state = new State(state, request, /* pause= */ null);
        return guest.exchange(request, trace);
    }

    @Override
    public boolean hasEnded() {
        return guest.hasEnded();
    }

    @Override
    public @Nullable String slowBecause() {
        return slowBecause;
    }

    @Override
    public void close() {
        guest.close();
    }
}
