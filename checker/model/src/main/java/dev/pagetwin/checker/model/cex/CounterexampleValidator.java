package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.cex.Counterexample.Impact;
import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Bounds;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Checks that each component of a {@link Counterexample} can be written to a file and parsed again. */
final class CounterexampleValidator {
    private CounterexampleValidator() {}

    static void checkTextFields(
            String id, String title, String design, @Nullable String bug, String preset, String source, String why) {
        requireValid("id", id, CexTextRules.isName(id));
        requireValid("title", title, isFieldValue(title));
        requireValid("design", design, CexTextRules.isDesignName(design));
        if (bug != null) {
            // The file says "bug none" if no bug was planted in the implementation, so no bug may have that name.
            requireValid("bug", bug, CexTextRules.isName(bug) && !bug.equals("none"));
        }
        requireValid("preset", preset, CexTextRules.isPresetName(preset));
        requireValid("source", source, isFieldValue(source));
        requireValid("why", why, why.isEmpty() || isFieldValue(why));
    }

    private static boolean isFieldValue(String text) {
        return CexTextRules.isFreeText(text, CexLimits.MAX_VALUE_LENGTH);
    }

    static void checkDescription(List<String> lines) {
        boolean startsWithText = !lines.isEmpty() && !lines.get(0).isBlank();
        requireValid("description", "", startsWithText);
        for (String line : lines) {
            requireValid("description", line, CexTextRules.isDescriptionLine(line, CexLimits.MAX_DESCRIPTION_LENGTH));
        }
    }

    static void checkSteps(Bounds bounds, List<Step> steps, @Nullable Impact impact) {
        requireValid("steps", steps.size() + " steps", !steps.isEmpty() && steps.size() <= CexLimits.MAX_STEPS);
        requireValid("steps", steps.toString(), CexStepReader.canBeReadBack(bounds, steps));
        if (impact != null) {
            String harm = impact.harm().words();
            requireValid("harm", harm, CexTextRules.isFreeText(harm, CexLimits.MAX_DESCRIPTION_LENGTH));
            requireValid("steps", impact.steps().toString(), CexStepReader.canBeReadBack(bounds, impact.steps()));
        }
    }

    static void checkDivergence(Divergence divergence, int lastStep) {
        requireValid("step", "step " + divergence.step(), divergence.step() == lastStep);
        String breaks = String.join(", ", divergence.broken());
        boolean fitsOnLine = breaks.length() <= CexLimits.MAX_VALUE_LENGTH;
        requireValid("breaks", breaks, fitsOnLine && areDistinctPropertyNames(divergence.broken()));
    }

    private static boolean areDistinctPropertyNames(List<String> names) {
        return names.stream().allMatch(CexTextRules::isPropertyName)
                && names.stream().distinct().count() == names.size();
    }

    private static void requireValid(String field, String value, boolean isValid) {
        if (!isValid) {
            throw new IllegalArgumentException("a counterexample's " + field + " cannot be '" + value + "'");
        }
    }
}
