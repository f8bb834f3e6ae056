package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignParameters;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.DesignHooks;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Converts between a design and the {@code design} field of a counterexample. The field holds the design's name in
 * kebab case, and its parameters, such as {@code tag-pool(8,true)}.
 */
public final class DesignField {
    private DesignField() {}

    /**
     * Returns the field for this design. A user's class gets the prefix {@code my-} if its name is that of a design
     * which comes with the checker, since the file would otherwise replay on the wrong design.
     */
    public static String of(Design design) {
        String className = DesignParameters.withoutParameters(design.name());
        String parameters = DesignParameters.parameterListOf(design.name());
        String field = CexTextRules.toKebabCase(className, CexLimits.MAX_NAME_LENGTH) + parameters;
        if (Designs.named(field) != null) {
            return design.origin().resolveNameClash(field);
        }
        boolean clashesWithSuiteDesign = suiteClass(field) != null && !SuiteDesigns.contains(design);
        return clashesWithSuiteDesign ? design.origin().resolveNameClash(field) : field;
    }

    /**
     * Returns the built-in design or the one of {@link SuiteDesigns} that a field names. Null for a user's design.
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

    /** The sample design of pagetwin's own test suite that a field names, or null. */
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
     * Refuses to run a file on the class that it was recorded with, but with other parameters: it might pass for that
     * reason alone. A file of another design may always run, as it is then just a list of steps.
     *
     * @throws BadInput if the file was recorded on this design with other parameters
     */
    public static void requireSameParameters(Counterexample cex, Design design) {
        String given = of(design);
        boolean isBuiltIn = cex.bug() != null || Designs.named(cex.design()) != null;
        boolean isSameClass =
                DesignParameters.withoutParameters(given).equals(DesignParameters.withoutParameters(cex.design()));
        if (!isBuiltIn && isSameClass && !given.equals(cex.design())) {
            throw new BadInput(cex.id() + ": found the design " + given + ", expected the file's " + cex.design()
                    + "; give the same parameters, or edit the file's design line");
        }
    }
}
