package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Step;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Two calls in a state, of which the second interrupts the first.
 *
 * @param after the VMAs that they leave
 * @param open whether the specification leaves the race open, so that only crashes, TLB rules and invariants judge it
 */
record Race(State from, Call first, Call second, Memory after, boolean open) {
    /** A paused program can go on with a race only if it has had one. */
    private static final List<Call> FIRST_RACE =
            List.of(Call.of(CallType.SLEEP).with(Arg.RACE, 1), Call.of(CallType.SLEEP));

    /** Null if the executor cannot make the two calls at once, or no process would be left. */
    static @Nullable Race of(State from, Call first, Call second) {
        Step step = new Step(List.of(first.with(Arg.RACE, 1), second));
        Call setup = from.path().setup();
        for (boolean open : List.of(setup.has(Arg.UNCHECKED), true)) {
            Memory after = step.predict(Alphabet.after(
                    new Program(setup.with(Arg.UNCHECKED, open), from.path().calls())));
            if (after != null && !Root.alive(after).isEmpty()) {
                return new Race(from, first, second, after, open);
            }
        }
        return null;
    }

    /**
     * What runs before a race. Observing the system drains the LRU batches: reclaim and migration do not see a page that
     * is in one. Random programs on two CPUs have {@link Arg#KMEM}, so with it their VM serves here too.
     */
    static Program path(State from, int cpus) {
        List<Call> drain = from.root().counters(Alphabet.after(from.path()));
        return new Program(
                from.path().setup().with(Arg.CPUS, cpus).with(Arg.KMEM, cpus > 1),
                Stream.of(FIRST_RACE, from.path().calls(), drain)
                        .flatMap(List::stream)
                        .toList());
    }

    /** Its path, the two calls with {@link Arg#DELAY} and {@link Arg#RESUME}, and further calls. */
    Program program(int cpus, int delay, int resume, List<Call> then) {
        Program path = path(from, cpus);
        List<Call> race =
                List.of(first.with(Arg.RACE, 1).with(Arg.DELAY, Math.max(0, delay)), second.with(Arg.RESUME, resume));
        return new Program(
                path.setup(),
                Stream.of(path.calls(), race, then).flatMap(List::stream).toList());
    }

    List<CallType> types() {
        return List.of(first.type(), second.type());
    }
}
