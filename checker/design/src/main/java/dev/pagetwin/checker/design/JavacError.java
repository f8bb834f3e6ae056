package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;

/** A design does not compile. The lines are javac's, and editors can read them if they are printed unchanged. */
public final class JavacError extends BadInput {
    private static final long serialVersionUID = 1;

    JavacError(String javacOutput) {
        super(javacOutput.lines().toList());
    }
}
