package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Pfn;
import java.util.List;
import java.util.function.Predicate;

/** Says which of a plan's choices are open. */
public interface Choosing {
    /** Which pages a swap fault may read along with its own. Shmem has no readahead by address. */
    enum ReadaheadMode {
        NONE,
        BY_ADDRESS,
        BY_SLOT
    }

    /** Whether the kernel has the operation. */
    boolean takes(Op op);

    /** Whether each choice of policy is made, such as to pass a folio over. If not, a call does what it asks for. */
    boolean triesEveryPolicy();

    /** Whether the kernel's policy is that of Linux 7.3 and not that of 6.12. */
    boolean isRecent();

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
     * The options that are open where Linux decides by state that the model lacks.
     *
     * @param state stands for that state. Within one call, Linux decides alike wherever it is equal
     */
    default <T> List<T> hiddenChoice(Object state, List<T> options) {
        return options;
    }

    /** Whether the run may have had a page before, which the machine does not remember. */
    default boolean hasAllocatedPages() {
        return true;
    }

    /** Whether three processes may have mapped a large folio at once, which the machine does not remember. */
    default boolean mayHaveHadThreeProcesses(Machine m, Pfn head) {
        return m.bounds().mms() > 2;
    }

    /**
     * Whether the run has met this limit before. A choice that changes only what the limit makes unknown need not be
     * made then.
     */
    default boolean hasMet(PlanLimit limit) {
        return false;
    }

    /** Every policy of a kernel that has these operations, and no failures. */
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
