package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.vm.Protocol.Request;
import dev.pagetwin.checker.linux.guest.vm.Protocol.Snapshot;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A {@link Vm} that runs a real kernel in QEMU. {@link QemuBoot} creates it. It turns each method call into a request
 * to its {@link Guest}, which is the running QEMU process. Most requests run a test {@link Program}: a setup that
 * configures the guest, followed by a list of <em>calls</em>, which are system calls or memory accesses. Some calls may
 * race with each other. A program can be paused between two calls, and continued later.
 *
 * <p>The VM has two ways of returning to an earlier state. Normally pagetwin's QEMU plugin saves and restores
 * snapshots. If this QEMU cannot do that, {@link #whyNoSnapshots} gives the reason. The VM then boots again, and
 * repeats the requests that led to the state. That works because the guest is deterministic.
 */
final class QemuVm implements Vm {
    /** A program that has paused after its first {@code callsDone} calls, and its trace so far. */
    private record Pause(Program program, int callsDone, Trace trace) {
        /**
         * Whether a program has the same setup, and starts with the calls that have already run. Also, either both
         * programs must have racing calls or neither, because the guest is told that only when a program starts.
         */
        boolean isContinuedBy(Program next) {
            return next.setup().equals(program.setup())
                    && next.uses(Arg.RACE) == program.uses(Arg.RACE)
                    && next.calls().size() >= callsDone
                    && next.calls().subList(0, callsDone).equals(program.calls().subList(0, callsDone));
        }
    }

    /**
     * A state of the guest, as a linked list of the requests that lead to it from the initial state. Each request makes
     * a new object, so states are compared by identity.
     *
     * @param before the state before the last request; null for the initial state
     * @param request the last request, encoded
     * @param pause the paused program, or null if there is none
     */
    private record ReachedState(
            @Nullable ReachedState before,
            byte[] request,
            @Nullable Pause pause) {
        ReachedState withPause(Pause newPause) {
            return new ReachedState(before, request, newPause);
        }
    }

    private static final ReachedState INITIAL = new ReachedState(/* before= */ null, new byte[0], /* pause= */ null);

    /** The plugin's snapshot that holds {@link #savedState}, unless that is the initial state. */
    private static final Snapshot SNAPSHOT_OF_SAVED_STATE = Snapshot.POINT;

    private final VmConfig config;
    /** Why this VM must boot again to return to a state; null if snapshots work. */
    private final @Nullable String whyNoSnapshots;

    private Guest guest;
    /** The state that the guest is in. */
    private ReachedState state = INITIAL;
    /** The state to which {@link #restore} returns. */
    private ReachedState savedState = INITIAL;

    QemuVm(VmConfig config, Guest guest, @Nullable String whyNoSnapshots) {
        this.config = config;
        this.guest = guest;
        this.whyNoSnapshots = whyNoSnapshots;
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
        boolean alreadyHasSnapshot = state == savedState || state == INITIAL;
        if (hasSnapshots() && !alreadyHasSnapshot) {
            guest.send(RequestEncoder.request(Request.SAVE, SNAPSHOT_OF_SAVED_STATE.ordinal()));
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
            guest.restore(savedState == INITIAL ? Snapshot.INITIAL : SNAPSHOT_OF_SAVED_STATE);
            return;
        }
        rebootAndReplay();
    }

    private boolean hasSnapshots() {
        return whyNoSnapshots == null;
    }

    /** Reaches the saved state without a snapshot: boots again, and repeats the requests that led to it. */
    private void rebootAndReplay() {
        guest.close();
        guest = QemuBoot.bootAndWarmUp(config);
        List<byte[]> requests = new ArrayList<>();
        // Walk back to the initial state, and collect the requests with the oldest first.
        for (ReachedState past = savedState; past != null && past != INITIAL; past = past.before()) {
            requests.add(0, past.request());
        }
        requests.forEach(request -> guest.exchange(request, new Trace()));
    }

    /** @throws IllegalArgumentException if a program is paused, and this one does not continue it */
    @Override
    public Trace run(Program program, boolean profile) {
        byte[] request = RequestEncoder.run(program, profile, /* pauseBeforeCall= */ Protocol.NO_CALL);
        return recordAndExchange(request, traceSoFar(program));
    }

    /** @throws IllegalArgumentException if a program is paused, and this one does not continue it */
    @Override
    public Trace run(Program program, Hooks hooks) {
        guest.install(hooks);
        return run(program, /* profile= */ false);
    }

    /**
     * Runs a program, or continues the paused program, and pauses it after its first {@code callCount} calls.
     *
     * @param profile whether to record the moments in each call at which a racing call could start
     * @throws IllegalArgumentException if those calls have already run, if the pause would fall inside a race, or if
     *     the program does not continue the paused program
     */
    @Override
    public Trace runTo(Program program, int callCount, boolean profile) {
        Pause earlier = state.pause();
        boolean alreadyPassed = earlier != null && callCount <= earlier.callsDone();
        if (alreadyPassed || !isEndOfStep(program, callCount)) {
            throw new IllegalArgumentException("found call " + callCount + ", expected the end of a later step");
        }
        int pauseBeforeCall = callCount + 1; // calls are numbered from 1
        byte[] request = RequestEncoder.run(program, profile, pauseBeforeCall);
        Trace trace = recordAndExchange(request, traceSoFar(program));
        if (trace.end() == Trace.End.PAUSED) {
            state = state.withPause(new Pause(program, callCount, trace));
        }
        return trace;
    }

    /**
     * Whether the first {@code callCount} calls make up whole steps. A <em>step</em> is one call, together with the
     * following calls that race with it. If the first call races with the next two, the first step ends after 3 calls,
     * and the program cannot pause after 1 or 2.
     */
    private static boolean isEndOfStep(Program program, int callCount) {
        int callsInWholeSteps = 0;
        while (callsInWholeSteps < Math.min(callCount, program.calls().size())) {
            int racingCalls = program.calls().get(callsInWholeSteps).get(Arg.RACE);
            callsInWholeSteps += 1 + racingCalls;
        }
        return callsInWholeSteps == callCount;
    }

    /**
     * Returns the trace in which to collect the answers when the program runs. If the run continues a paused program,
     * the trace starts as a copy of the paused program's trace. Otherwise it starts empty.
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
        return exchangeBetweenPrograms(RequestEncoder.request(Request.SETTLE));
    }

    @Override
    public Trace read(String path) {
        return exchangeBetweenPrograms(RequestEncoder.read(path));
    }

    /** @throws GuestException if the guest cannot write the file */
    @Override
    public void write(String path, byte[] content) {
        for (byte[] request : RequestEncoder.write(path, content)) {
            Trace trace = exchangeBetweenPrograms(request);
            if (trace.end() != Trace.End.DONE || !trace.executorErrors().isEmpty()) {
                throw new GuestException("the guest cannot write " + path);
            }
        }
    }

    @Override
    public Trace startExecutable(int delay) {
        return exchangeBetweenPrograms(RequestEncoder.request(Request.EXECUTE, delay));
    }

    @Override
    public Trace continueExecutable() {
        // No caller saves the VM while an executable runs, so this request is never replayed and need not be recorded.
        return guest.exchange(RequestEncoder.request(Request.PROCEED), new Trace());
    }

    /** Sends a request that is not allowed while a program is paused. */
    private Trace exchangeBetweenPrograms(byte[] request) {
        if (state.pause() != null) {
            throw new IllegalStateException("a program is paused");
        }
        return recordAndExchange(request, new Trace());
    }

    /** Sends a request and collects the answer. The request is recorded, so that the new state can be rebuilt. */
    private Trace recordAndExchange(byte[] request, Trace trace) {
        state = new ReachedState(state, request, /* pause= */ null);
        return guest.exchange(request, trace);
    }

    @Override
    public boolean hasEnded() {
        return guest.hasEnded();
    }

    @Override
    public @Nullable String whyNoSnapshots() {
        return whyNoSnapshots;
    }

    @Override
    public void close() {
        guest.close();
    }
}
