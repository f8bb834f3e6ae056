package dev.pagetwin.checker.bench.mutation;

import org.pitest.mutationtest.engine.MutationDetails;

/** The code under test with one instruction changed. {@code number} is its position in {@link Mutants#all}. */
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

    String description() {
        return details.getMethod() + ": " + details.getDescription().replaceAll("(\\w+/)+", "");
    }

    /** {@code name} may be any part of the full name between dots. */
    boolean isIn(String name) {
        return ("." + className().replace('$', '.') + ".").contains("." + name + ".");
    }
}
