package dev.pagetwin.spec.op;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Ties an operation to Linux, and says how a trace describes it. {@code OpKind} reads it. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Operation {
    /** The {@link #kernel} of an access by a CPU or device, in which no kernel code runs. */
    String HARDWARE = "";

    /**
     * The kernel function that the step models, in whole or in part. The name is that of Linux 6.12, unless only a
     * later release or a patch series has the step.
     */
    String kernel();

    Actor by() default Actor.KERNEL;

    /** The kind of activity that the step may complete. The progress check follows such steps of the kernel. */
    Ends ends() default Ends.NOTHING;

    /** A short description for traces, with placeholders for arguments such as {@code {mm}}. */
    String text();
}
