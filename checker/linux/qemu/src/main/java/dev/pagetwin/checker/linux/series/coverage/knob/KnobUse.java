package dev.pagetwin.checker.linux.series.coverage.knob;

import java.util.List;

/**
 * Which run-time settings a test run uses. {@code setByRun} has the files that it writes, and its kernel parameters.
 */
public record KnobUse(List<Knob> newKnobs, List<String> setByRun) {
    public List<Knob> unsetKnobs() {
        return newKnobs.stream().filter(knob -> !knob.isAmong(setByRun)).toList();
    }

    /** A new, writable knob always counts as used: the user could set it, so its code must be tested. */
    public boolean countsAsUsed(KnobDeclaration declaration) {
        List<String> writableKnobs =
                newKnobs.stream().filter(Knob::writable).map(Knob::name).toList();
        return Knob.isAmong(declaration.name(), setByRun) || Knob.isAmong(declaration.name(), writableKnobs);
    }
}
