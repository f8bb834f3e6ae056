package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.guard.DesignOutput;
import dev.pagetwin.checker.design.lines.LeakCheckCode;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Helps {@link UserDesign} to load and check the class of a user's design (the implementation under test), and builds
 * the error messages. A design implements interfaces of <em>hooks</em>, which are methods that the modelled kernel
 * calls.
 */
final class DesignLoadSteps {
    private DesignLoadSteps() {}

    /**
     * Loads and initialises the requested class.
     *
     * @throws DesignException if the class is missing, fails to initialise, or implements no interface of hooks
     */
    static Class<?> loadClass(DesignRequest request, DesignClassLoader loader) throws DesignException {
        String name = request.name();
        String className = request.className();
        // Instrument the design's classes for line coverage. This must happen before any of them is loaded.
        loader.lineCoverage().instrumentReachableClasses(className, loader::ownClassFile);
        // Suppress what the design prints to System.out and System.err.
        DesignOutput.intercept();
        Class<?> type;
        try {
            // The static initialiser is the user's code too, so start the detection of endless loops.
            HangDetector.resetBudget();
            type = Class.forName(className, /* initialize= */ true, loader);
        } catch (ClassNotFoundException e) {
            loader.closeJars();
            throw new DesignException("design " + name + ": " + MissingClass.explain(className, request.classpath()));
        } catch (Error e) {
            throw explainLoadFailure(name, e);
        }
        boolean implementsHooks = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
                .anyMatch(hookInterface -> hookInterface.isAssignableFrom(type));
        if (!implementsHooks) {
            throw new DesignException("design " + name + ": does not implement " + ArchHooks.class.getName()
                    + ", PageTableHooks or TagStorageHooks");
        }
        return type;
    }

    /**
     * Rejects a class that lacks a required hook. This happens if the class was compiled for an earlier version of
     * pagetwin.
     */
    static void requireAllHooks(Class<?> type) throws DesignException {
        for (Method hook : type.getMethods()) {
            // A concrete class has an abstract method only if the method was added to an interface afterwards.
            if (Modifier.isAbstract(hook.getModifiers()) && !Modifier.isAbstract(type.getModifiers())) {
                throw new DesignException("design " + type.getName() + ": lacks the required hook " + hook.getName()
                        + "(); compile it with this version");
            }
        }
    }

    /**
     * Turns something that was thrown while a design was loaded into an error message for the user. If pagetwin's own
     * code is to blame, rethrows it instead.
     */
    static DesignException explainLoadFailure(String name, Throwable e) {
        Throwable failure = CaughtExceptions.findRealFailure(e);
        if (!isThrownInDesign(failure) && !(failure instanceof LinkageError)) {
            // The design's code was not running, so the bug is pagetwin's.
            throw CaughtExceptions.rethrow(failure);
        }
        return new DesignException("design " + name + ": cannot be loaded: " + ThrowSites.describe(failure));
    }

    /** Whether the failure's stack trace has a frame in the user's code. */
    static boolean isThrownInDesign(Throwable failure) {
        return ThrowSites.hasSiteInDesign(failure);
    }

    /**
     * Analyses the bytecode of {@code leakedTags}, the hook with which a design reports its own leaks. The design may
     * inherit that hook from one of pagetwin's classes. So the analysis gets the class files of all the design's
     * superclasses, as well as the user's own classes.
     */
    static LeakCheckCode analyseLeakCheck(Class<?> design, DesignClassLoader loader) {
        Set<String> superclasses = new HashSet<>();
        for (Class<?> type = design; type != null; type = type.getSuperclass()) {
            superclasses.add(type.getName());
        }
        return LeakCheckCode.analyse(
                design.getName(),
                name -> superclasses.contains(name) ? loader.classFile(name) : loader.ownClassFile(name));
    }
}
