package dev.pagetwin.checker.jqwik;

import java.nio.file.Path;

/** Stands for a user's contract that runs the litmus tests in any directory named "covered". */
class TestOfCoveredDirectory implements RunsLitmusTests {
    @Override
    public boolean runs(Path file) {
        return file.getParent().endsWith("covered");
    }
}
