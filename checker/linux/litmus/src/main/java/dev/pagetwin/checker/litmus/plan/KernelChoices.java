package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.Predicate;

/**
 * The kernel that the model imitates, which a {@link Plan} asks wherever Linux has a choice. A policy decides among
 * several correct behaviours. A litmus run follows the usual policy of one release. {@code conform} allows every
 * policy, unless its workload asks for the usual one.
 */
public interface KernelChoices {
    /** Which other pages a swap fault may read. Shmem has no readahead by address. */
    enum ReadaheadMode {
        NONE,
        BY_ADDRESS,
        BY_SLOT
    }

    boolean hasOperation(Op op);

    /** Whether plans offer every choice that some policy could make, and not only the usual one. */
    boolean triesEveryPolicy();

    /** True to follow the policy of Linux 7.3, and false to follow Linux 6.12. */
    boolean followsLinux73();

    /** Whether an allocation may fail now. */
    boolean injectsFailure();

    default ReadaheadMode readahead() {
        return ReadaheadMode.NONE;
    }

    /** Whether the swap device takes a large folio whole. A swap file does not. */
    default boolean swapsLargeFolios() {
        return true;
    }

    /**
     * Linux decides by state that the model lacks, such as rmap order: alike for equal {@code state} within one call.
     */
    default <T> List<T> hiddenChoice(Object state, List<T> options) {
        return options;
    }

    /** The model's state does not record whether this run has allocated a page. Without a history, true. */
    default boolean hasAllocatedPages() {
        return true;
    }

    /** Once three processes have mapped a large folio at once, Linux 7.3 cannot tell exactly whether it is shared. */
    default boolean mayHaveHadThreeProcesses(Machine m, Pfn head) {
        return m.bounds().mms() > 2;
    }

    /** The values that {@code VM_LOCKONFAULT} may have in a locked VMA. Without a history, both. */
    default List<Boolean> lockOnFaultValues(Machine m, MmId mm, Va va) {
        return List.of(true, false);
    }

    /** If so, the limit's values are unknown already, and a plan can skip a choice that affects only them. */
    default boolean hasMetLimit(PlanLimit limit) {
        return false;
    }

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
