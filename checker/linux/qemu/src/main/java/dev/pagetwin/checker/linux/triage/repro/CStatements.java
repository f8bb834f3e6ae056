package dev.pagetwin.checker.linux.triage.repro;

import java.util.ArrayList;
import java.util.List;

/** The lines of a C function's body, as {@link MainFunction} and its helpers write them. */
final class CStatements {
    private final List<String> lines = new ArrayList<>();
    private String indent = "";

    void add(String line) {
        lines.add(indent + line);
    }

    void addUnindented(String line) {
        lines.add(line);
    }

    /** Makes {@link #add} indent by one tab, for the lines inside a block. Blocks are not nested. */
    void indentFromNowOn() {
        indent = "\t";
    }

    List<String> lines() {
        return lines;
    }
}
