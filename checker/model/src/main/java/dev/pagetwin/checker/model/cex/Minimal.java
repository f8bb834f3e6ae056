package dev.pagetwin.checker.model.cex;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The {@code minimal} field: a counterexample's length, and what is known about shorter ones.
 *
 * @param from the length before shrinking, or null if it was not shrunk, or if shrinking made it longer
 */
public record Minimal(int steps, @Nullable Integer from, Claim claim) {
    public enum Claim {
        /** Exhaustive search found no shorter counterexample. */
        SHORTEST("shortest possible"),
        /** Removing any single step makes the failure disappear. */
        ONE_MINIMAL("no step can be dropped"),
        /** Shrinking stopped early, or was not tried. */
        UNFINISHED("the minimiser ran out of budget"),
        /** The steps are as the user chose them, and need not all matter. */
        BY_HAND("chosen by hand");

        private final String text;

        Claim(String text) {
            this.text = text;
        }
    }

    /** The groups are the steps, the optional steps before shrinking, and the claim. */
    private static final Pattern FORM = Pattern.compile("([1-9]\\d{0,8})(?: of ([1-9]\\d{0,8}))? steps?, (.+)");

    /** @throws IllegalArgumentException if {@code steps} is below 1 or above {@code from} */
    public Minimal {
        if (steps < 1 || (from != null && from < steps)) {
            throw new IllegalArgumentException(steps + " of " + from + " steps");
        }
    }

    /** The form in a file, such as {@code 9 of 41 steps, no step can be dropped}. */
    public String text() {
        Integer original = from;
        if (original == null) {
            return steps + (steps == 1 ? " step, " : " steps, ") + claim.text;
        }
        return steps + " of " + original + (original == 1 ? " step, " : " steps, ") + claim.text;
    }

    static @Nullable Minimal parse(String text) {
        Matcher parts = FORM.matcher(text);
        if (!parts.matches()) {
            return null;
        }
        String steps = parts.group(1);
        String from = parts.group(2);
        for (Claim claim : Claim.values()) {
            if (claim.text.equals(parts.group(3))) {
                return ifPrintsAs(parseNumber(steps), from == null ? null : parseNumber(from), claim, text);
            }
        }
        return null;
    }

    private static int parseNumber(@Nullable String digits) {
        return Integer.parseInt(String.valueOf(digits));
    }

    private static @Nullable Minimal ifPrintsAs(int steps, @Nullable Integer from, Claim claim, String text) {
        if (from != null && from < steps) {
            return null;
        }
        Minimal minimal = new Minimal(steps, from, claim);
        return minimal.text().equals(text) ? minimal : null;
    }
}
