package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.state.Abstraction;
import dev.pagetwin.checker.model.twin.state.ResultDecoder;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Takes steps on one side alone, from any saved state, so that the {@link LivenessCheck} works for both.
 *
 * @param <S> an immutable state. The same step must have the same outcome in equal states
 */
interface Stepper<S extends Object> {
    /** Takes steps in the specification, which never leaks tags. */
    Stepper<Machine> SPECIFICATION = new Stepper<>() {
        @Override
        public Stepped<Machine> step(Machine state, Op op) {
            Outcome outcome = op.apply(state);
            return new Stepped<>(outcome.result(), outcome.machine());
        }

        @Override
        public Machine machine(Machine state) {
            return state;
        }

        @Override
        public List<String> leakedTags(Machine state) {
            return List.of();
        }
    };

    record Stepped<S extends Object>(Result result, S state) {}

    Stepped<S> step(S state, Op op);

    /** An implementation does not record what user space has stored, so that part may be empty. */
    Machine machine(S state);

    /** Describes saved tags that are no longer needed, and reserved blocks that no page uses. */
    List<String> leakedTags(S state);

    /** Each method of the returned stepper overwrites the kernel's current state. */
    static Stepper<Snapshot> ofImplementation(Kernel kernel, Abstraction abstraction, Bounds bounds) {
        Machine boot = Machine.boot(bounds);
        return new Stepper<>() {
            @Override
            public Stepped<Snapshot> step(Snapshot state, Op op) {
                kernel.restore(state);
                long resultCode = Binding.forOperation(op).callWithHangDetection(kernel, op);
                // To save a copy, snapshot() returns its argument if the step has changed nothing.
                return new Stepped<>(ResultDecoder.decode(resultCode), kernel.snapshot(/* earlier= */ state));
            }

            @Override
            public Machine machine(Snapshot state) {
                kernel.restore(state);
                // The parts that the kernel does not keep are copied from the specification's state at boot.
                return abstraction.machineWithActualTags(boot);
            }

            @Override
            public List<String> leakedTags(Snapshot state) {
                kernel.restore(state);
                Set<String> leaked = new LinkedHashSet<>(abstraction.leakedTags());
                kernel.reclaimTagStorage(leaked::add);
                // A design's fields are compared with boot only once it has given its blocks back.
                leaked.addAll(abstraction.leakedTags());
                return List.copyOf(leaked);
            }
        };
    }
}
