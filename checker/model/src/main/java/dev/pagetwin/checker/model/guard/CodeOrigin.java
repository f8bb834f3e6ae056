package dev.pagetwin.checker.model.guard;

import dev.pagetwin.impl.Kernel;

/** Tells whose code a stack frame is: a design's by its class loader, the reference's by its package. */
public final class CodeOrigin {
    public static final String DESIGN_LOADER = "design";

    private CodeOrigin() {}

    public static boolean isInDesign(StackTraceElement frame) {
        // A dynamic proxy may have the design's class loader, but the user has not written its code.
        return DESIGN_LOADER.equals(frame.getClassLoaderName())
                && !frame.getClassName().startsWith("jdk.proxy");
    }

    public static boolean isInImplementation(StackTraceElement frame) {
        return frame.getClassName().startsWith(Kernel.class.getPackageName());
    }
}
