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

/** Loads and checks a design's class, and builds the error messages. */
final class DesignLoadSteps {
    private DesignLoadSteps() {}

    /** @throws DesignException if the class is missing, fails to initialise, or implements no interface of hooks */
    static Class<?> loadClass(DesignRequest request, DesignClassLoader loader) throws DesignException {
        String name = request.name();
        String className = request.className();
        // This must happen before any of the design's classes is loaded.
        loader.lineCoverage().instrumentReachableClasses(className, loader::ownClassFile);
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

    /** A hook is missing if the class was compiled for an earlier version of pagetwin. */
    static void requireAllHooks(Class<?> type) throws DesignException {
        for (Method hook : type.getMethods()) {
            // A concrete class has an abstract method only if the method was added to an interface afterwards.
            if (Modifier.isAbstract(hook.getModifiers()) && !Modifier.isAbstract(type.getModifiers())) {
                throw new DesignException("design " + type.getName() + ": lacks the required hook " + hook.getName()
                        + "(); compile it with this version");
            }
        }
    }

    /** Rethrows the failure if pagetwin's own code is to blame. */
    static DesignException explainLoadFailure(String name, Throwable e) {
        Throwable failure = CaughtExceptions.findRealFailure(e);
        if (!isThrownInDesign(failure) && !(failure instanceof LinkageError)) {
            throw CaughtExceptions.rethrow(failure);
        }
        return new DesignException("design " + name + ": cannot be loaded: " + ThrowSites.describe(failure));
    }

    static boolean isThrownInDesign(Throwable failure) {
        return ThrowSites.hasSiteInDesign(failure);
    }

    /**
     * The design may inherit {@code leakedTags} from a class of pagetwin, so the analysis gets all superclasses too.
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
