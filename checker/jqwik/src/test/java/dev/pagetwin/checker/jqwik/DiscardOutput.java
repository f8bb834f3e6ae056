package dev.pagetwin.checker.jqwik;

import java.io.OutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** For a test that calls the methods of a contract. Their verdicts would read as the build's own. */
public final class DiscardOutput implements BeforeEachCallback, AfterEachCallback {
    private final PrintStream original = System.out;

    @Override
    public void beforeEach(ExtensionContext context) {
        System.setOut(new PrintStream(OutputStream.nullOutputStream()));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        System.setOut(original);
    }
}
