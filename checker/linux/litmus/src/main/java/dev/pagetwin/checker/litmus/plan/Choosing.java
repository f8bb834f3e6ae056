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
public interface Choosing {
    /** Which pages a swap fault may read along with its own. Shmem has no readahead by address. */
    enum ReadaheadMode {
        NONE,
        BY_ADDRESS,
        BY_SLOT
    }

    /** Whether the kernel has the operation. */
    boolean takes(Op op);

    /** Whether every choice of policy is offered, such as to skip a folio. If not, a call does what it asks for. */
    boolean triesEveryPolicy();

    /** Whether the kernel's policy is that of Linux 7.3 and not that of 6.12. */
    boolean isRecent();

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
     * Whether the run has met this limit before. If so, a plan can skip a choice that only affects facts that are
     * unknown anyway.
     */
    default boolean hasMet(PlanLimit limit) {
        return false;
    }

    /**
     * Offers every policy, and injects no failures.
     *
     * @param release whether the kernel has an operation
     */
    static Choosing everyPolicy(Predicate<Op> release) {
        return new Choosing() {
            @Override
            public boolean takes(Op op) {
                return release.test(op);
            }

            @Override
            public boolean triesEveryPolicy() {
                return true;
            }

            @Override
            public boolean isRecent() {
                return true;
            }

            @Override
            public boolean injectsFailure() {
                return false;
            }
        };
    }
}
