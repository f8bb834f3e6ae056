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
 * Creates a design's instance for each kernel. {@code argumentText} is canonical, such as {@code (8,true)}, or empty.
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

    DesignHooks newInstanceUnchecked() {
        try {
            return newInstance();
        } catch (DesignException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }
}
