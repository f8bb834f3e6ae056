package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.guard.ThrowSite;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Discrepancy;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.StatePath;
import java.util.List;
import java.util.Locale;

/**
 * Makes the text of a {@link Divergence} fit a counterexample file. A divergence says how the implementation departs
 * from the specification, as a list of differences. Each difference is printed in three columns of limited length: a
 * path that names a part of the state, the specification's value, and the implementation's value.
 *
 * <p>{@link Counterexample} sanitises the divergence that it stores. {@link Replay} sanitises the divergence of a new
 * run, so that the two can be compared.
 */
public final class DivergenceSanitiser {
    private DivergenceSanitiser() {}

    /** Returns the divergence with each column in printable ASCII, and cut to its maximum length. */
    public static Divergence sanitise(Divergence divergence) {
        List<Difference> differences = divergence.differences().stream()
                .map(DivergenceSanitiser::sanitiseDifference)
                .toList();
        return new Divergence(divergence.failure(), divergence.step(), differences, List.copyOf(divergence.broken()));
    }

    private static Difference sanitiseDifference(Difference difference) {
        // A difference may list all memory tags of a page, of which only a few differ. Those few would be hard to find,
        // or be cut off, so the brief form of the difference is used instead.
        Difference shown = difference.hidesAmongEqualTags() ? difference.brief() : difference;
        // Make each column fit the file format, so that a counterexample is the same before and after saving.
        String path = sanitiseColumn(shown.path(), CexLimits.MAX_PATH_LENGTH);
        String spec = sanitiseColumn(shown.spec(), CexLimits.MAX_DIFFERENCE_VALUE_LENGTH);
        String impl = sanitiseColumn(shown.impl(), CexLimits.MAX_DIFFERENCE_VALUE_LENGTH);
        StatePath place =
                path.equals(shown.path()) ? shown.place() : shown.place().printedAs(path);
        Discrepancy discrepancy =
                impl.equals(shown.impl()) ? shown.discrepancy() : withMessage(shown.discrepancy(), impl);
        return new Difference(place, spec, impl, discrepancy);
    }

    /** Gives an exception the message that fits the file. Its original message would not fit in the title either. */
    private static Discrepancy withMessage(Discrepancy discrepancy, String message) {
        if (discrepancy instanceof Discrepancy.Thrown thrown) {
            ThrowSite site = thrown.site();
            return site == null ? thrown : thrown.at(site.withMessage(message));
        }
        return discrepancy;
    }

    /**
     * Makes a text fit for a column. Each character that is not printable ASCII becomes "?", and runs of spaces become
     * one space. A text that is too long is cut, and then ends with its full length and its hash, so that two different
     * texts almost certainly still differ.
     */
    private static String sanitiseColumn(String text, int maxLength) {
        String ascii =
                text.replaceAll("[^\\x20-\\x7e]", "?").replaceAll(" +", " ").strip();
        String whole = ascii.isEmpty() ? "empty" : ascii;
        if (CexTextRules.isColumn(whole, maxLength)) {
            return whole;
        }
        String end = String.format(Locale.ROOT, "... (%d characters, %08x)", whole.length(), whole.hashCode());
        return whole.substring(0, maxLength - end.length()).strip() + end;
    }
}
