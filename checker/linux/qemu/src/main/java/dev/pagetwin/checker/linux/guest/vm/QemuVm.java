package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.vm.Protocol.Request;
import dev.pagetwin.checker.linux.guest.vm.Protocol.Snapshot;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A {@link Vm} in QEMU. Without snapshots, it returns to a state by booting again and repeating the requests, which
 * works because the guest is deterministic.
 */
final class QemuVm implements Vm {
    private record Pause(Program program, int callsDone, Trace trace) {
        /** Both programs must have races or neither, because the guest is told that only when a program starts. */
        boolean isContinuedBy(Program next) {
            return next.setup().equals(program.setup())
                    && next.uses(Arg.RACE) == program.uses(Arg.RACE)
                    && next.calls().size() >= callsDone
                    && next.calls().subList(0, callsDone).equals(program.calls().subList(0, callsDone));
        }
    }

    /** The requests that lead to a state, as a linked list. States are compared by identity. */
    private record ReachedState(
            @Nullable ReachedState before,
            byte[] request,
            @Nullable Pause pause) {
        ReachedState withPause(Pause newPause) {
            return new ReachedState(before, request, newPause);
        }
    }

    private static final ReachedState INITIAL = new ReachedState(/* before= */ null, new byte[0], /* pause= */ null);

    private static final Snapshot SNAPSHOT_OF_SAVED_STATE = Snapshot.POINT;

    private final VmConfig config;
    /** Null if snapshots work. */
    private final @Nullable String whyNoSnapshots;

    private Guest guest;
    private ReachedState state = INITIAL;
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

    private void rebootAndReplay() {
        guest.close();
        guest = QemuBoot.bootAndWarmUp(config);
        List<byte[]> requests = new ArrayList<>();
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

    /** A step is one call with the calls that race with it. A program cannot pause within one. */
    private static boolean isEndOfStep(Program program, int callCount) {
        int callsInWholeSteps = 0;
        while (callsInWholeSteps < Math.min(callCount, program.calls().size())) {
            int racingCalls = program.calls().get(callsInWholeSteps).get(Arg.RACE);
            callsInWholeSteps += 1 + racingCalls;
        }
        return callsInWholeSteps == callCount;
    }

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

    private Trace exchangeBetweenPrograms(byte[] request) {
        if (state.pause() != null) {
            throw new IllegalStateException("a program is paused");
        }
        return recordAndExchange(request, new Trace());
    }

    /** Records the request so that the new state can be rebuilt. */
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
