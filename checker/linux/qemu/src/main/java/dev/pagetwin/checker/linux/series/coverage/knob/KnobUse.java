package dev.pagetwin.checker.linux.series.coverage.knob;

import java.util.List;

/**
 * Tells which of the kernel's run-time settings, such as sysctls and sysfs files, a test run uses.
 *
 * @param newKnobs the settings that the patch series adds
 * @param setByRun what the run sets: the files that it writes in sysfs and the like, and its kernel parameters
 */
public record KnobUse(List<Knob> newKnobs, List<String> setByRun) {
    /** Returns the new knobs that the run does not set. */
    public List<Knob> unsetKnobs() {
        return newKnobs.stream().filter(knob -> !knob.isAmong(setByRun)).toList();
    }

    /**
     * Whether a setting, old or new, counts as used. Code that only an unused file can reach is exempt from coverage,
     * unless the guest may open that file anyway. A new, writable knob always counts as used: the user could set it, so
     * its code must be tested.
     */
    public boolean countsAsUsed(KnobDeclaration declaration) {
        List<String> writableKnobs =
                newKnobs.stream().filter(Knob::writable).map(Knob::name).toList();
        return Knob.isAmong(declaration.name(), setByRun) || Knob.isAmong(declaration.name(), writableKnobs);
    }
}
