package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.Predicate;

/**
 * Describes the kernel that the model imitates while it runs a call of a litmus test. The call's {@link Plan} says
 * which operations of the specification may come next. Wherever Linux has a choice, the plan asks this interface which
 * alternatives to offer. The answer can depend on the release, on policy, or on state that the model does not have.
 *
 * <p>A <em>policy</em> decides where several behaviours would be correct, such as whether {@code MADV_PAGEOUT} skips a
 * folio. Each run of a litmus test follows the usual policy of one release. The command {@code conform}, which checks a
 * real kernel against the model, allows every policy unless its workload asks for the usual one.
 */
public interface KernelChoices {
    /** Which other pages a swap fault may read along with the faulting page. Shmem has no readahead by address. */
    enum ReadaheadMode {
        NONE,
        BY_ADDRESS,
        BY_SLOT
    }

    /** Whether the kernel's release can perform this operation of the specification. */
    boolean hasOperation(Op op);

    /** True if plans offer every choice that some policy could make. False if they offer only the usual choice. */
    boolean triesEveryPolicy();

    /** True to follow the policy of Linux 7.3, and false to follow Linux 6.12. */
    boolean followsLinux73();

    /** Whether an allocation may fail now. */
    boolean injectsFailure();

    /** The swap readahead that the kernel is set up for. */
    default ReadaheadMode readahead() {
        return ReadaheadMode.NONE;
    }

    /** Whether the swap device takes a large folio whole. A swap file does not. */
    default boolean swapsLargeFolios() {
        return true;
    }

    /**
     * Returns the options to offer where Linux decides by state that the model lacks, such as the order of an rmap
     * walk. The default offers all options.
     *
     * @param state a key for that state. Within one call, Linux makes the same decision for equal keys
     */
    default <T> List<T> hiddenChoice(Object state, List<T> options) {
        return options;
    }

    /**
     * Whether a page may have been allocated earlier in this run of the test. The model's state does not record that.
     * An implementation that keeps no history answers true.
     */
    default boolean hasAllocatedPages() {
        return true;
    }

    /**
     * Whether three processes may have mapped a large folio at once, earlier in this run. Linux 7.3 can then no longer
     * tell exactly whether the folio is shared. Without a history, this is true if the machine allows three processes.
     */
    default boolean mayHaveHadThreeProcesses(Machine m, Pfn head) {
        return m.bounds().mms() > 2;
    }

    /** The values that {@code VM_LOCKONFAULT} may have in a locked VMA. Without a history, both. */
    default List<Boolean> lockOnFaultValues(Machine m, MmId mm, Va va) {
        return List.of(true, false);
    }

    /**
     * Whether this limit, a known difference between the model and Linux, has already mattered in this run. If so, the
     * values that it affects are already reported as unknown. A plan can then skip a choice that affects only them.
     */
    default boolean hasMetLimit(PlanLimit limit) {
        return false;
    }

    /** Offers every policy, and injects no failures. */
    static KernelChoices everyPolicy(Predicate<Op> kernelHasOperation) {
        return new KernelChoices() {
            @Override
            public boolean hasOperation(Op op) {
                return kernelHasOperation.test(op);
            }

            @Override
            public boolean triesEveryPolicy() {
                return true;
            }

            @Override
            public boolean followsLinux73() {
                return true;
            }

            @Override
            public boolean injectsFailure() {
                return false;
            }
        };
    }
}
