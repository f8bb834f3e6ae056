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
        String field =
                Texts.toKebabCase(DesignParameters.withoutParameters(design.name()), Texts.MAX_NAME_LENGTH) + DesignParameters.parameterListOf(design.name());
        boolean isTaken = Designs.named(field) != null || suiteClass(field) != null && !SuiteDesigns.contains(design);
        return isTaken ? design.origin().resolveNameClash(field) : field;
    }

    /**
     * Returns the built-in design or the one of {@link SuiteDesigns} that a field names. Null for a user's design.
     *
     * @throws BadInput if the design cannot take the field's parameters
     */
    public static @Nullable Design resolve(String field) {
        Design builtIn = Designs.named(field);
        Class<? extends DesignHooks> hooks = suiteClass(field);
        return builtIn != null || hooks == null ? builtIn : SuiteDesigns.load(hooks, DesignParameters.parameterListOf(field));
    }

    private static @Nullable Class<? extends DesignHooks> suiteClass(String field) {
        for (Class<? extends DesignHooks> hooks : SuiteDesigns.CLASSES) {
            if (Texts.toKebabCase(hooks.getSimpleName(), Texts.MAX_NAME_LENGTH).equals(DesignParameters.withoutParameters(field))) {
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
        boolean isSameClass = DesignParameters.withoutParameters(given).equals(DesignParameters.withoutParameters(cex.design()));
        if (!isBuiltIn && isSameClass && !given.equals(cex.design())) {
            throw new BadInput(cex.id() + ": found the design " + given + ", expected the file's " + cex.design()
                    + "; give the same parameters, or edit the file's design line");
        }
    }
}
