package dev.pagetwin.checker.bench.mutation;

import org.pitest.mutationtest.engine.MutationDetails;

/** One change of one instruction. Its number is its position among all mutants of the target. */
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

    /** Whether the mutant lies in a package or class, whose name may lack its first parts. */
    boolean isIn(String name) {
        return ("." + className().replace('$', '.') + ".").contains("." + name + ".");
    }
}
