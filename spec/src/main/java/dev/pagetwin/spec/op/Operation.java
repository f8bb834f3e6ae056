package dev.pagetwin.spec.op;

import dev.pagetwin.spec.id.Rejection;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Metadata of an operation, available through {@link OpKind}. At most one of {@link #call}, {@link #trigger} and
 * {@link #impossible} is set.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Operation {
    /** The usual {@link #weight}. */
    int DEFAULT = 8;

    /** A reason for {@link #impossible}: the step needs a race. */
    String NEEDS_RACE = "it needs a race between two steps of a kernel path";

    /** A reason for {@link #impossible}: the tag storage patch series was never merged. */
    String NO_KERNEL = "no released kernel manages tag storage";

    /** A reason for {@link #impossible}: the effect is invisible to user space. */
    String INVISIBLE = "user space does not see accessed bits";

    /** A reason for {@link #impossible}: the step needs a device that shares the page tables. */
    String SMMU = "the guest has no device that walks the page tables of a process";

    /** The initiator of the step. */
    Actor by() default Actor.KERNEL;

    /** A short description for traces, with placeholders such as {@code {mm}}; defaults to the operation's name. */
    String text() default "";

    /** The relative frequency in random tests. */
    int weight() default DEFAULT;

    /** The kind of activity that the step may complete. */
    Ends ends() default Ends.NOTHING;

    /** Every reason that its guards may give. */
    Rejection[] rejects();

    /** The system call or instruction that performs it on a real kernel. */
    String call() default "";

    /** The indirect trigger on a real kernel. */
    String trigger() default "";

    /** Why user space cannot cause it. */
    String impossible() default "";

    /** The later steps of the path that it begins, in the order in which a real kernel finishes them. */
    Class<? extends Op>[] then() default {};
}
