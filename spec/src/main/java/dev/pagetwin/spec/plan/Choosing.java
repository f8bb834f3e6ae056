package dev.pagetwin.spec.plan;

import dev.pagetwin.spec.op.Op;
import java.util.function.Predicate;

/** Says which of a plan's choices are open. */
public interface Choosing {
    /** Whether the kernel has the operation. */
    boolean takes(Op op);

    /** Whether each choice of policy is made, such as to pass a folio over. If not, a call does what it asks for. */
    boolean triesEveryPolicy();

    /** Whether the kernel's policy is that of Linux 7.3 and not that of 6.12. */
    boolean isRecent();

    /** Whether an allocation may fail now. */
    boolean injectsFailure();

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
