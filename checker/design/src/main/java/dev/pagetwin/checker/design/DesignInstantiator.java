package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.impl.arch.DesignHooks;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.util.List;

/**
 * Creates instances of a user's design (the implementation under test). Every kernel gets an instance of its own.
 *
 * @param arguments the arguments of the constructor
 * @param argumentText the arguments in canonical form, such as {@code (8,true)}; empty if there are none
 */
record DesignInstantiator(Constructor<?> constructor, List<Object> arguments, String argumentText) {
    /** @throws DesignException if the constructor fails or cannot be called */
    DesignHooks newInstance() throws DesignException {
        String name = constructor.getName() + argumentText;
        try {
            HangDetector.resetBudget();
            return (DesignHooks) constructor.newInstance(arguments.toArray());
        } catch (InvocationTargetException e) {
            throw new DesignException("design " + name + ": its constructor fails, "
                    + ThrowSites.describe(CaughtExceptions.findRealFailure(e)));
        } catch (ReflectiveOperationException | LinkageError e) {
            throw new DesignException("design " + name + ": cannot be instantiated: " + e);
        }
    }

    /** Creates an instance for a caller that cannot throw a checked exception. A failure is a {@link BadInput}. */
    DesignHooks newInstanceUnchecked() {
        try {
            return newInstance();
        } catch (DesignException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }
}
