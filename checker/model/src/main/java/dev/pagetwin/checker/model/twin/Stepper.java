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
import java.util.ArrayList;
import java.util.List;

/**
 * Takes steps on one side alone, either the specification or an implementation, from any saved state. The
 * {@link LivenessCheck} searches through this interface, and so works for both.
 *
 * @param <S> an immutable state; equal states have the same future
 */
interface Stepper<S extends Object> {
    /** Steps the specification, which cannot leak saved tags. */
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

    /** A step's result and the state after it. */
    record Stepped<S extends Object>(Result result, S state) {}

    Stepped<S> step(S state, Op op);

    /** The state in the specification's types. It may lack the record of the values that user space has stored. */
    Machine machine(S state);

    /** Names the saved tags that have no owner, and the idle tag storage that cannot be reclaimed. */
    List<String> leakedTags(S state);

    /** Steps an implementation. Every method of the result changes the kernel's state. */
    static Stepper<Snapshot> ofImplementation(Kernel kernel, Abstraction abstraction, Bounds bounds) {
        Machine boot = Machine.boot(bounds);
        return new Stepper<>() {
            @Override
            public Stepped<Snapshot> step(Snapshot state, Op op) {
                kernel.restore(state);
                return new Stepped<>(
                        ResultDecoder.decode(Binding.forOperation(op).callWithHangDetection(kernel, op)),
                        kernel.snapshot(state));
            }

            @Override
            public Machine machine(Snapshot state) {
                kernel.restore(state);
                return abstraction.machineWithActualTags(boot);
            }

            @Override
            public List<String> leakedTags(Snapshot state) {
                kernel.restore(state);
                List<String> leaked = new ArrayList<>(abstraction.leakedTags());
                kernel.reclaimTagStorage(leaked::add);
                return leaked;
            }
        };
    }
}
