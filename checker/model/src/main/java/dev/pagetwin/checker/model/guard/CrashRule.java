package dev.pagetwin.checker.model.guard;

import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.arch.contpte.WrongYoungBit;
import dev.pagetwin.spec.refinement.DesignPromise;

/** Says which rule a report names as broken when a design, the code under test, throws an exception. */
public final class CrashRule {
    private CrashRule() {}

    /** Marks an exception as thrown by one of the design's own properties, and returns it. */
    public static Throwable inProperty(String name, Throwable thrown) {
        thrown.addSuppressed(new InProperty(name));
        return thrown;
    }

    private static final class InProperty extends Exception {
        private static final long serialVersionUID = 1;

        private final String name;

        InProperty(String name) {
            this.name = name;
        }
    }

    /** Causes count too, except a RepError. */
    public static String nameFor(Throwable thrown) {
        for (Throwable mark : thrown.getSuppressed()) {
            if (mark instanceof InProperty property) {
                return property.name;
            }
        }
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof LostMemory) {
                return "NoLeakedTagStorage";
            }
            if (cause instanceof WrongYoungBit) {
                return DesignPromise.PAGE_TABLES.property();
            }
            if (cause instanceof LockRules.Violation violation) {
                return violation.promise().property();
            }
        }
        // A RepError means that the data structures of core mm are corrupt.
        return (thrown instanceof RepError ? DesignPromise.CORE_MM : DesignPromise.RETURNS).property();
    }
}
