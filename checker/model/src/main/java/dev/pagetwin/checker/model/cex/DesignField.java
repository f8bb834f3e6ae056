package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignParameters;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.DesignHooks;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The {@code design} field of a counterexample: the design's name and its parameters, such as {@code tag-pool(8,true)}.
 */
public final class DesignField {
    private DesignField() {}

    /**
     * The field for a failure of this design. A user's class never gets the name of a design of ours, on which its file
     * would replay.
     */
    public static String of(Design design) {
        String field =
                Texts.kebab(DesignParameters.strip(design.name()), Texts.NAME) + DesignParameters.in(design.name());
        boolean isTaken = Designs.named(field) != null || suiteClass(field) != null && !SuiteDesigns.contains(design);
        return isTaken ? design.origin().resolveNameClash(field) : field;
    }

    /**
     * The design of ours that a field names: a built-in one, or one of the {@link SuiteDesigns}. Null for a user's.
     *
     * @throws BadInput if the design cannot take the field's parameters
     */
    public static @Nullable Design resolve(String field) {
        Design builtIn = Designs.named(field);
        Class<? extends DesignHooks> hooks = suiteClass(field);
        return builtIn != null || hooks == null ? builtIn : SuiteDesigns.load(hooks, DesignParameters.in(field));
    }

    private static @Nullable Class<? extends DesignHooks> suiteClass(String field) {
        for (Class<? extends DesignHooks> hooks : SuiteDesigns.CLASSES) {
            if (Texts.kebab(hooks.getSimpleName(), Texts.NAME).equals(DesignParameters.strip(field))) {
                return hooks;
            }
        }
        return null;
    }

    /**
     * Keeps a file from passing only because its design is given other parameters. The files of other designs are just
     * steps.
     *
     * @throws BadInput if the file was recorded on this design with other parameters
     */
    public static void requireSameParameters(Counterexample cex, Design design) {
        String given = of(design);
        boolean isBuiltIn = cex.bug() != null || Designs.named(cex.design()) != null;
        boolean isSameClass = DesignParameters.strip(given).equals(DesignParameters.strip(cex.design()));
        if (!isBuiltIn && isSameClass && !given.equals(cex.design())) {
            throw new BadInput(cex.id() + ": found the design " + given + ", expected the file's " + cex.design()
                    + "; give the same parameters, or edit the file's design line");
        }
    }
}
