package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.guard.ThrowSite;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Discrepancy;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.StatePath;
import java.util.List;
import java.util.Locale;

/**
 * Makes the text of a {@link Divergence} fit a counterexample file. A new run's divergence must be sanitised too before
 * it is compared with a stored one.
 */
public final class DivergenceSanitiser {
    private DivergenceSanitiser() {}

    public static Divergence sanitise(Divergence divergence) {
        List<Difference> differences = divergence.differences().stream()
                .map(DivergenceSanitiser::sanitiseDifference)
                .toList();
        return new Divergence(divergence.failure(), divergence.step(), differences, List.copyOf(divergence.broken()));
    }

    private static Difference sanitiseDifference(Difference difference) {
        // Among all tags of a page, the few that differ would be hard to find, or be cut off.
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

    /** An exception's original message would not fit in the title either. */
    private static Discrepancy withMessage(Discrepancy discrepancy, String message) {
        if (discrepancy instanceof Discrepancy.Thrown thrown) {
            ThrowSite site = thrown.site();
            return site == null ? thrown : thrown.at(site.withMessage(message));
        }
        return discrepancy;
    }

    /** A text that is cut ends with its full length and hash, so that different texts almost certainly still differ. */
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
