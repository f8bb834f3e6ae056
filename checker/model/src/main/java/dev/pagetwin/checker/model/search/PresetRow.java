package dev.pagetwin.checker.model.search;

/** The totals of a random search in one preset: runs started, steps, and thread time in nanoseconds. */
public record PresetRow(String preset, long runs, long steps, long nanos) {
    /** Steps a second, or 0 if there was no time to take any. */
    public long perSecond() {
        return nanos == 0 ? 0 : Math.round(steps * 1e9 / nanos);
    }
}
