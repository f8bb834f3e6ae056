package dev.pagetwin.checker.model.guard;

import dev.pagetwin.impl.Kernel;

/**
 * Tells whose code a stack frame is. A user's <em>design</em>, the code under test, is known by the name of
 * its class loader. The <em>reference implementation</em>, pagetwin's own model kernel, is known by its package.
 */
public final class CodeOrigin {
    /** The name of the class loader of a user's design. */
    public static final String DESIGN_LOADER = "design";

    private CodeOrigin() {}

    /** Whether the frame is in a user's design. */
    public static boolean isInDesign(StackTraceElement frame) {
        // A dynamic proxy may have the design's class loader, but the user has not written its code.
        return DESIGN_LOADER.equals(frame.getClassLoaderName())
                && !frame.getClassName().startsWith("jdk.proxy");
    }

    /** Whether the frame is in the reference implementation. */
    public static boolean isInImplementation(StackTraceElement frame) {
        return frame.getClassName().startsWith(Kernel.class.getPackageName());
    }
}
