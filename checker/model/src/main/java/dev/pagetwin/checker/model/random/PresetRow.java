package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.random.generate.StressSize;
import java.io.Serializable;

/** The totals of a random search in one preset: runs started, steps, and thread time in nanoseconds. */
public record PresetRow(String preset, long runs, long steps, long nanos) implements Serializable {
    PresetRow plus(PresetRow other) {
        return new PresetRow(preset, runs + other.runs, steps + other.steps, nanos + other.nanos);
    }

    public boolean isStress() {
        return preset.startsWith(StressSize.PRESET_NAME_PREFIX);
    }

    public long perSecond() {
        return nanos == 0 ? 0 : Math.round(steps * 1e9 / nanos);
    }
}
