package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Pfn;
import java.util.List;
import java.util.function.Predicate;

/**
 * Tells a {@link Plan} which alternatives to offer where Linux has a choice: by its release, by its policy, or by state
 * that the model does not have. A litmus test follows the usual policy of one release. The command {@code conform},
 * which checks a real kernel against the model, allows every policy.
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

    /**
     * Whether plans offer every choice that the kernel's policy could make, such as skipping a folio in
     * {@code MADV_PAGEOUT}. If false, a call does what the user asks for.
     */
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
     * walk.
     *
     * @param state a key for that state. Within one call, Linux makes the same decision for equal keys
     */
    default <T> List<T> hiddenChoice(Object state, List<T> options) {
        return options;
    }

    /** Whether the run may have allocated a page earlier. The machine does not remember that. */
    default boolean hasAllocatedPages() {
        return true;
    }

    /** Whether three processes may have mapped a large folio at once, which the machine does not remember. */
    default boolean mayHaveHadThreeProcesses(Machine m, Pfn head) {
        return m.bounds().mms() > 2;
    }

    /**
     * Whether the run has met this limit, a known difference between the model and Linux, before. If so, some results
     * are already reported as unknown, and a plan can skip a choice that only affects these results.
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
