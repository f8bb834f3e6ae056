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

    /** pagetwin works with objects of these classes, so the design must use pagetwin's copy, even if it has its own. */
    static boolean isShared(String className) {
        return SHARED_PACKAGES.stream().anyMatch(className::startsWith);
    }

    static boolean isTool(String className) {
        return Loggers.isInFramework(className) || TEST_TOOL_PACKAGES.stream().anyMatch(className::startsWith);
    }
}
