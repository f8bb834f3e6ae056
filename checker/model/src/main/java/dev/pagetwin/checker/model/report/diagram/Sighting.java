package dev.pagetwin.checker.model.report.diagram;

/**
 * An arrow that Linux took. Linux's pages may show the arrow without showing which operation took it.
 *
 * @param operation the operation's name, or {@link #ANY}
 */
public record Sighting(Arrow arrow, String operation) {
    /** In place of an operation: whichever takes the arrow. */
    public static final String ANY = "any";
}
