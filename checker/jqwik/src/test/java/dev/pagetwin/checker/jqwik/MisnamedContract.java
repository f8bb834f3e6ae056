package dev.pagetwin.checker.jqwik;

import java.nio.file.Path;

/** Claims every litmus test, but Maven runs no class of this name. {@link UnrunLitmusTestsTest} must not count it. */
class MisnamedContract implements RunsLitmusTests {
    @Override
    public boolean runs(Path file) {
        return true;
    }
}
