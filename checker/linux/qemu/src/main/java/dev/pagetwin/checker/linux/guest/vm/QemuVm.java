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
 *
 * <p>A {@link Guest} is one running QEMU process, and this class sends it <em>requests</em>, such as "run this
 * program". The <em>executor</em> is pagetwin's program in the guest, which serves the requests. The <em>initial
 * state</em> is the guest after its boot and a short warm-up. In that state, free pages hold <em>stale</em> data and
 * MTE tags, so that a test notices if it is given uninitialised memory. A program can <em>pause</em> between its calls,
 * and be continued later with further calls.
 */
final class QemuVm implements Vm {
    /**
     * The empty program, which warms the kernel up. A bug that shows during the warm-up cannot be reported with a
     * program that reproduces it, so the warm-up runs as little of the kernel as it can.
     */
    private static final Program EMPTY = new Program(Call.of(CallType.SETUP), List.of());

    /** A program that has paused after {@code calls} calls, and its trace so far. */
    private record Pause(Program program, int calls, Trace trace) {
        /**
         * Whether a program has the same setup, and starts with the calls that have already run. The two programs must
         * also agree in whether they have races, since the executor is told that when a program starts.
         */
        boolean isContinuedBy(Program next) {
            return next.setup().equals(program.setup())
                    && next.uses(Arg.RACE) == program.uses(Arg.RACE)
                    && next.calls().size() >= calls
                    && next.calls().subList(0, calls).equals(program.calls().subList(0, calls));
        }
    }

    /**
     * A state of the guest, as a linked list of the requests that lead to it from the initial state. Each request makes
     * a new object, so states are compared by identity.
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
            // The executor then writes the stale tags itself, and it reaches only 8 MB. See initialState().
            return new QemuVm(config, guest, "QEMU lacks " + lacking + "; also, only 8 MB of free pages hold tags");
        }
        // The snapshots cannot be tested if the kernel has crashed during its boot. The caller sees the crash in the
        // boot trace.
        String snapshotProblem = guest.alive() ? testSnapshots(config, guest) : null;
        if (snapshotProblem == null) {
            return new QemuVm(config, guest, /* slowBecause= */ null);
        }
        // The failed test has left the guest in an unknown state, so boot a fresh guest.
        guest.close();
        return new QemuVm(config, initialState(config), "QEMU's snapshots failed their test: " + snapshotProblem);
    }

    /**
     * Boots a guest, and brings it to the initial state with three requests. The empty program turns swap on, and lets
     * the kernel make its one-time allocations. {@code SETTLE} lets the kernel finish its deferred work.
     * {@code SCRIBBLE} fills free pages with stale data.
     */
    static Guest initialState(VmConfig config) {
        Guest guest = Guest.boot(config);
        // With snapshots, the plugin puts the stale tags on free pages. Without them, SCRIBBLE has to do that, which
        // its argument 1 asks for.
        boolean canTakeSnapshots = guest.lacking() == null;
        int withTags = canTakeSnapshots ? 0 : 1;
        for (byte[] request : List.of(
                Protocol.run(EMPTY, /* profile= */ false, Protocol.NO_CALL),
                Protocol.request(Request.SETTLE, /* argument= */ 0),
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
            Sample first = vm.sample();
            Sample second = vm.sample();
            return first.equals(second) ? null : "two runs from one snapshot differ";
        } catch (GuestException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private boolean hasSnapshots() {
        return slowBecause == null;
    }

    /**
     * Runs the empty program, lets the kernel settle, and goes back to the initial state. Returns what was measured.
     */
    private Sample sample() {
        Trace run = run(EMPTY, /* profile= */ false);
        Trace settled = guest.alive() ? settle() : run;
        reset();
        // completion(0) is the result of the setup, with its start and end time.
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
        // No new snapshot is needed if the guest is in the initial state or in the saved state.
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
        // Walk back to the initial state, and collect the requests with the oldest first.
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
     * Runs a program, or continues the paused program, and pauses it after its first {@code calls} calls.
     *
     * @throws IllegalArgumentException if those calls have already run, if the pause would fall inside a race, or if
     *     the program does not continue the paused program
     */
    @Override
    public Trace runTo(Program program, int calls, boolean profile) {
        Pause earlier = state.pause();
        boolean alreadyPassed = earlier != null && calls <= earlier.calls();
        if (alreadyPassed || !endsStep(program, calls)) {
            throw new IllegalArgumentException("found call " + calls + ", expected the end of a later step");
        }
        // Calls are numbered from 1, and the request names the call before which to pause.
        int nextCall = calls + 1;
        Trace trace = exchange(Protocol.run(program, profile, nextCall), traceSoFar(program));
        if (trace.end() == Trace.End.PAUSED) {
            // exchange() has recorded the new state. Add the pause to that state.
            state = new State(state.before(), state.request(), new Pause(program, calls, trace));
        }
        return trace;
    }

    /**
     * Whether a step ends after this many calls, so that the program can pause there. A step is one call together with
     * the calls that race with it. The first call's argument {@link Arg#RACE} says how many racing calls follow.
     */
    private static boolean endsStep(Program program, int calls) {
        // Go from step to step, until the wanted number of calls is reached or passed.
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
        return betweenPrograms(Protocol.request(Request.SETTLE, /* argument= */ 0));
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
        return guest.exchange(Protocol.request(Request.PROCEED, /* argument= */ 0), new Trace());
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
