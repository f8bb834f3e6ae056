package dev.pagetwin.checker.cli.serve;

import java.util.List;
import java.util.stream.Collectors;

/** The text of a step file. Lines are numbered from 1. */
public record StepText(List<String> lines) {
    static StepText of(String text) {
        return new StepText(text.lines().toList());
    }

    String text() {
        return lines.stream().map(line -> line + "\n").collect(Collectors.joining());
    }

    int size() {
        return lines.size();
    }

    StepText above(int line) {
        return new StepText(lines.subList(0, line - 1));
    }
}
