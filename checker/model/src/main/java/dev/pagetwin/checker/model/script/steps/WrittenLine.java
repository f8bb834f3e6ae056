package dev.pagetwin.checker.model.script.steps;

import java.util.List;

/** A line of a {@link StepFile} after its settings. */
sealed interface WrittenLine permits WrittenStep, WrittenLine.FinishLine {
    /** The line number, from 1. */
    int line();

    static List<WrittenStep> steps(List<WrittenLine> lines) {
        return lines.stream()
                .filter(WrittenStep.class::isInstance)
                .map(line -> (WrittenStep) line)
                .toList();
    }

    record FinishLine(int line) implements WrittenLine {}
}
