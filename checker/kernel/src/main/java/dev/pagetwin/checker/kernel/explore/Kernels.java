package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.vm.Vm;
import java.util.BitSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The kernel that is explored, and the one that it is compared with. Their images should keep VMs for the next user. */
public final class Kernels {
    private final Capabilities features;
    private final BitSet marks;
    private final BitSet around = new BitSet();
    private final BitSet oldCode = new BitSet();
    private final Subject.Image tested;
    private final Subject.@Nullable Image base;

    /**
     * @param features those of the kernel under test
     * @param marks the instructions of its patch; may be empty
     */
    public Kernels(Capabilities features, BitSet marks, Vm.Image tested, Vm.@Nullable Image base) {
        this.features = features;
        this.marks = marks;
        this.tested = new Subject.Image(tested);
        this.base = base == null ? null : new Subject.Image(base);
    }

    /**
     * The same for a search that has to choose among transitions, and so tells more of them apart.
     *
     * @param functions the instructions of those that have a mark
     * @param old what the base's VMs have marked: the instructions that the patch changes or deletes
     */
    public Kernels aimed(BitSet functions, BitSet old) {
        Subject.Image unpatched = base;
        Kernels aimed = new Kernels(features, marks, tested.vms(), unpatched == null ? null : unpatched.vms());
        aimed.around.or(functions);
        aimed.oldCode.or(old);
        return aimed;
    }

    /** Whether there is a base to compare with. */
    public boolean compared() {
        return base != null;
    }

    /** Whether the instructions of a patch are known. */
    public boolean marked() {
        return !marks.isEmpty();
    }

    /** Whether the memory that its calls touch can be recorded, which the choice of rivals needs. */
    public boolean recordable() {
        return tested.vms().recording() != null;
    }

    Capabilities features() {
        return features;
    }

    BitSet marks() {
        return marks;
    }

    /** The changed functions. They are known only if these kernels are {@link #aimed}, like {@link #oldCode}. */
    BitSet around() {
        return around;
    }

    BitSet oldCode() {
        return oldCode;
    }

    Subject.Image tested() {
        return tested;
    }

    Subject.@Nullable Image base() {
        return base;
    }

    /** The program and the observable of a behaviour change, for a file. See {@link Change#valueOn}. */
    public Finding counterexample(Change change) {
        return change.counterexample(features);
    }
}
