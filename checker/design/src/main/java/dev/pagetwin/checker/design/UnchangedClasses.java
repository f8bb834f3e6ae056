package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.inspect.graph.Loggers;
import java.util.List;

/** Tells which classes outside the JDK a {@link DesignClassLoader} loads without rewriting their bytecode. */
final class UnchangedClasses {
    private static final List<String> SHARED_PACKAGES = List.of("dev.pagetwin.", "org.eclipse.collections.");

    /** Assertion libraries, and the runtimes of coverage agents. */
    private static final List<String> TEST_TOOL_PACKAGES = List.of(
            "org.junit.",
            "org.opentest4j.",
            "org.assertj.",
            "org.hamcrest.",
            "net.jqwik.",
            "org.jacoco.",
            "com.intellij.rt.");

    private UnchangedClasses() {}

    /**
     * Whether pagetwin itself works with objects of this class. The user's code must then use pagetwin's copy of the
     * class, even if the user's class path has one too.
     */
    static boolean isShared(String className) {
        return SHARED_PACKAGES.stream().anyMatch(className::startsWith);
    }

    /** Whether the class belongs to a logging framework or a test library. */
    static boolean isTool(String className) {
        return Loggers.isInFramework(className) || TEST_TOOL_PACKAGES.stream().anyMatch(className::startsWith);
    }
}
