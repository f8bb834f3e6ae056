package dev.pagetwin.checker.common.result;

import dev.pagetwin.checker.common.stop.Unsupported;
import java.nio.file.Path;
import java.util.List;

/**
 * Code under test: a Java implementation, a C source file or a Linux kernel. The caller applies the baseline, writes
 * the reports and picks the exit code. Every method may throw {@link BadInput} or {@link Unsupported}.
 */
public interface Target {
    /** Searches for violations of the specification within the budget, and writes a counterexample for each. */
    RunResult check(RunContext context);

    /** Runs counterexample files as regression tests. */
    RunResult replay(List<Path> files, RunContext context);

    /** Writes a shorter counterexample of the same name to the output directory. Fails if it does not reproduce. */
    RunResult shrink(Path file, RunContext context);
}
