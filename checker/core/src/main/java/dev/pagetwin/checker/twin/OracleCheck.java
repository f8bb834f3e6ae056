package dev.pagetwin.checker.twin;

/**
 * One check of the test oracle. {@link Ablation} disables checks individually to measure which bugs each detects.
 *
 * @param name the invariant's or monitor's name, or a lower-case name for a comparison
 * @param sentence a description of the check
 */
public record OracleCheck(String name, Kind kind, String sentence) {
    /** The kind of check. */
    public enum Kind {
        /** Compares the implementation with the specification, or with its own earlier state. */
        COMPARISON,
        /** A named property of the implementation's state. */
        INVARIANT,
        /** A named property of a step's hardware events. */
        MONITOR
    }

    /** Whether it is a named property: an invariant or a monitor. */
    public boolean isProperty() {
        return kind != Kind.COMPARISON;
    }
}
