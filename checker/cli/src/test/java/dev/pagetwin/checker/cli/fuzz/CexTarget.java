package dev.pagetwin.checker.cli.fuzz;

import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.io.IOException;
import java.util.List;

/** Fuzzes the parser of counterexamples. An accepted input must survive printing and parsing again. */
final class CexTarget implements FuzzTarget {
    @Override
    public String name() {
        return "cex";
    }

    @Override
    public int longest() {
        return 8192;
    }

    @Override
    public List<byte[]> seeds() throws IOException {
        return Stage.seeds();
    }

    @Override
    public boolean take(byte[] input) {
        Counterexample cex = parsed(input);
        if (cex == null) {
            return false;
        }
        String canonical = Counterexamples.print(cex);
        try {
            Counterexample again = Counterexamples.parse("printed", canonical);
            if (!again.equals(cex) || !Counterexamples.print(again).equals(canonical)) {
                throw new AssertionError("printed and read again it is another:\n" + canonical);
            }
        } catch (CexException e) {
            throw new AssertionError(canonical, e);
        }
        return true;
    }

    /** Parses the input. Returns null if it is rejected with a proper error. */
    static Counterexample parsed(byte[] input) {
        try {
            return Counterexamples.parse("some/file.cex", input);
        } catch (CexException e) {
            OneLine.check(e.getMessage());
            if (!e.getMessage().startsWith("some/file.cex:" + e.line() + ":" + e.column() + ": found ")) {
                throw new AssertionError("not file:line:column: found: " + e.getMessage());
            }
            return null;
        }
    }
}
