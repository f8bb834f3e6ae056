package dev.pagetwin.checker.linux.triage.repro;

import java.util.ArrayList;
import java.util.List;

final class CStatements {
    private final List<String> lines = new ArrayList<>();
    private String indent = "";

    void add(String line) {
        lines.add(indent + line);
    }

    void addUnindented(String line) {
        lines.add(line);
    }

    /** Blocks are not nested. */
    void indentFromNowOn() {
        indent = "\t";
    }

    List<String> lines() {
        return lines;
    }
}
