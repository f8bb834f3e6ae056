package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignParameters;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.DesignHooks;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Converts between a design (an implementation under test) and the {@code design} field of a counterexample file. The
 * field holds the design's name in kebab case, followed by any parameters, as in {@code tag-pool(8,true)}.
 *
 * <p>There are three kinds of design: built-in designs ({@link Designs}), sample classes of pagetwin's own test suite
 * ({@link SuiteDesigns}), and a user's classes. The first two kinds can be loaded from the field alone.
 */
public final class DesignField {
    private DesignField() {}

    /**
     * Returns the field for this design. If a user's class has the same name as a built-in or sample design, the field
     * gets the prefix {@code my-}. Otherwise a replay of the file would load the wrong design.
     */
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
     * Returns the built-in or sample design that a field names. Returns null for a user's design.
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

    /** The class of the sample design that a field names, or null. */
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
     * Refuses to replay a counterexample on its own design class with different parameters. The replay might pass only
     * because the parameters differ, and so suggest that the bug is fixed. A replay on another class is always allowed.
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
