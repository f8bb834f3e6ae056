package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignParameters;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.twin.Design;

/** The {@code design} field of a counterexample: the design's name and its parameters, such as {@code tag-pool(8,true)}. */
public final class DesignField {
    private DesignField() {}

    /** The field for a failure of this design. A user's class never gets the name of a built-in design, on which its file would replay. */
    public static String of(Design design) {
        String field =
                Texts.kebab(DesignParameters.strip(design.name()), Texts.NAME) + DesignParameters.in(design.name());
        return design instanceof UserDesign && Designs.named(field) != null ? "my-" + field : field;
    }

    /**
     * Keeps a file from passing only because its design is given other parameters. The files of other designs are just steps.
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
