package dev.pagetwin.checker.bench.mutation;

import org.pitest.mutationtest.engine.MutationDetails;

/**
 * The code under test with one instruction changed, such as {@code <=} for {@code <}.
 *
 * @param number the position in {@link Mutants#all}
 * @param details the change, as the mutation testing library PIT describes it
 */
record Mutant(int number, MutationDetails details) {
    String className() {
        return details.getClassName().asJavaName();
    }

    String packageName() {
        return details.getClassName().getPackage().asJavaName();
    }

    String file() {
        return packageName().replace('.', '/') + "/" + details.getFilename();
    }

    int line() {
        return details.getLineNumber();
    }

    /** The method and its change, without the packages of the classes that PIT names. */
    String description() {
        return details.getMethod() + ": " + details.getDescription().replaceAll("(\\w+/)+", "");
    }

    /** Whether the mutant lies in a package or class. The name may be any part of the full name between dots. */
    boolean isIn(String name) {
        return ("." + className().replace('$', '.') + ".").contains("." + name + ".");
    }
}
