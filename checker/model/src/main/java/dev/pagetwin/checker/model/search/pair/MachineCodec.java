package dev.pagetwin.checker.model.search.pair;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;

/**
 * Encodes specification states as bit strings. The encoding is derived once from the state's types and the bounds. Two
 * states are equal exactly if their encodings are. Not thread-safe.
 */
final class MachineCodec {
    private final Coder coder;

    /** @throws IllegalArgumentException if the state has a component that cannot be encoded; the message names it */
    public MachineCodec(Bounds bounds) {
        coder = new CoderFactory(bounds).of(Machine.class);
    }

    /** The maximum size of an encoded state in bits. */
    public int mostBits() {
        return coder.most();
    }

    void put(Machine machine, Bits out) {
        coder.put(machine, out);
    }

    /** Skips an encoded state and records the ids in it. */
    void pass(AnnotatedBits in) {
        coder.pass(in);
    }

    Machine get(Bits in) {
        return (Machine) Coders.present(coder.get(in));
    }
}
