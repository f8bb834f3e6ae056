package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

public final class CompareOptions {
    @Option(
            names = "--strict",
            description =
                    "Also fail a design that is correct, but acts unlike the reference, as in when it folds PTEs.")
    private boolean strict;

    /** The reference, for which null also stands, is always compared strictly. */
    public Compare of(@Nullable Design design) {
        return strict || design == null || design == Designs.reference() ? Compare.STATE : Compare.REFINEMENT;
    }
}
