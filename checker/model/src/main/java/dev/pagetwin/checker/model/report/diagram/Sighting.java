package dev.pagetwin.checker.model.report.diagram;

/** An arrow that Linux took. Its pages may not show which operation took it, which is then {@link #ANY}. */
public record Sighting(Arrow arrow, String operation) {
    public static final String ANY = "any";
}
