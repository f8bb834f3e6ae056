package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.twin.Design;
import java.util.List;

/** Keeps the counterexample of a new failure. The command line and JUnit report it differently. */
@FunctionalInterface
public interface FailureWriter {
    /** Writes the file, and returns the result with the report as its detail. {@code notes} say how it was found. */
    TestResult write(Counterexample cex, Design design, List<String> notes);
}
