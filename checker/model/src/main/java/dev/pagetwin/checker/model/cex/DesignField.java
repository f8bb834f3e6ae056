package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignParameters;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.DesignHooks;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Converts between a design and the {@code design} field: its name in kebab case and any parameters, as in
 * {@code tag-pool(8,true)}. Only built-in designs and {@link SuiteDesigns} can be loaded from the field alone.
 */
public final class DesignField {
    private DesignField() {}

    /** A user's class named like a built-in or sample design gets {@code my-}, or a replay would load the wrong one. */
    public static String of(Design design) {
        String className = DesignParameters.withoutParameters(design.name());
        String parameters = DesignParameters.parameterListOf(design.name());
        String field = CexTextRules.toKebabCase(className, CexLimits.MAX_NAME_LENGTH) + parameters;
        // resolveNameClash() adds "my-" for a user's class, and leaves the name of a built-in design unchanged.
        if (Designs.named(field) != null) {
            return design.origin().resolveNameClash(field);
        }
        boolean clashesWithSuiteDesign = suiteClass(field) != null && !SuiteDesigns.contains(design);
        return clashesWithSuiteDesign ? design.origin().resolveNameClash(field) : field;
    }

    /**
     * Returns null for a user's design.
     *
     * @throws BadInput if the design cannot take the field's parameters
     */
    public static @Nullable Design resolve(String field) {
        Design builtIn = Designs.named(field);
        if (builtIn != null) {
            return builtIn;
        }
        Class<? extends DesignHooks> hooks = suiteClass(field);
        return hooks == null ? null : SuiteDesigns.load(hooks, DesignParameters.parameterListOf(field));
    }

    private static @Nullable Class<? extends DesignHooks> suiteClass(String field) {
        String name = DesignParameters.withoutParameters(field);
        for (Class<? extends DesignHooks> hooks : SuiteDesigns.CLASSES) {
            String nameOfClass = CexTextRules.toKebabCase(hooks.getSimpleName(), CexLimits.MAX_NAME_LENGTH);
            if (nameOfClass.equals(name)) {
                return hooks;
            }
        }
        return null;
    }

    /**
     * A replay on the same class with other parameters might pass, and so suggest that the bug is fixed.
     *
     * @throws BadInput if the file was recorded on this design with other parameters
     */
    public static void requireSameParameters(Counterexample cex, Design design) {
        String given = of(design);
        String recorded = cex.design();
        // A file that names a planted bug counts as recorded on a built-in design. Such files are not checked.
        boolean isRecordedOnBuiltIn = cex.bug() != null || Designs.named(recorded) != null;
        boolean isSameClass =
                DesignParameters.withoutParameters(given).equals(DesignParameters.withoutParameters(recorded));
        if (!isRecordedOnBuiltIn && isSameClass && !given.equals(recorded)) {
            throw new BadInput(cex.id() + ": found the design " + given + ", expected the file's " + recorded
                    + "; give the same parameters, or edit the file's design line");
        }
    }
}
