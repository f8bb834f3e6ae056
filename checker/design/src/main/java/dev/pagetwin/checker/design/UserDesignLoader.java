package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.design.guard.DesignOutput;
import dev.pagetwin.checker.design.inspect.Inspector;
import dev.pagetwin.checker.design.inspect.LeakRuleAdapter;
import dev.pagetwin.checker.design.inspect.TestStaticsCheck;
import dev.pagetwin.checker.design.lines.QueryCode;
import dev.pagetwin.checker.design.lines.StaticReads;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Loads a {@link UserDesign} in a new {@link DesignClassLoader}, also if a JUnit test has already loaded its class. */
final class UserDesignLoader {
    private UserDesignLoader() {}

    static UserDesign load(DesignRequest request) throws DesignException {
        return load(request, request.newLoader());
    }

    /** A slow copy of the design, which can tell the line of each write. */
    static UserDesign loadWithWriteProbes(DesignRequest request) throws DesignException {
        DesignClassLoader loader = request.newLoader();
        loader.probeWrites();
        return load(request, loader);
    }

    private static UserDesign load(DesignRequest request, DesignClassLoader loader) throws DesignException {
        Class<?> type = loadClass(request, loader);
        try {
            requireAllHooks(type);
            DesignInstantiator instantiator = DesignInstantiator.findMatching(type, request.name());
            return inspect(request, loader, instantiator);
        } catch (DesignException | BadInput e) {
            throw e;
        } catch (Throwable e) {
            throw explainLoadFailure(request.name(), e);
        }
    }

    /** Only reads the class files. */
    static LeakRuleAdapter leakRuleOf(Class<?> type) throws DesignException {
        DesignClassLoader loader = DesignRequest.forLoadedClass(type).newLoader();
        loader.lineCoverage().instrumentReachableClasses(type.getName(), loader::ownClassFile);
        return new LeakRuleAdapter(type, loader.lineCoverage(), analyseQueries(type, loader));
    }

    private static UserDesign inspect(DesignRequest request, DesignClassLoader loader, DesignInstantiator instantiator)
            throws DesignException {
        // No kernel uses this instance. It only tells the design's traits.
        DesignHooks sample = instantiator.newInstance();
        loader.loadOwnClasses();
        Class<? extends DesignHooks> type = sample.getClass();
        DesignTraits traits = DesignTraits.read(sample, loader.lineCoverage());
        Inspector inspector =
                new Inspector(sample, loader.loadedClasses, loader.lineCoverage(), analyseQueries(type, loader));
        TestStaticsCheck staticsCheck = watchStaticFields(type, loader, request.testLoader());
        staticsCheck.requireUnset();
        String name = type.getSimpleName() + instantiator.argumentText();
        UserDesignBooter booter =
                new UserDesignBooter(name, instantiator, inspector, staticsCheck, /* failsOnLeftovers= */ false);
        return new UserDesign(request, loader, type, traits, booter);
    }

    /**
     * A JUnit test must not set a design's static field: it would change only its own copy of the class, while pagetwin
     * runs a reloaded copy.
     */
    private static TestStaticsCheck watchStaticFields(
            Class<?> type, DesignClassLoader loader, @Nullable ClassLoader testLoader) {
        if (testLoader == null) {
            return TestStaticsCheck.NONE;
        }
        StaticReads reads = StaticReads.search(type.getName(), loader::ownClassFile);
        return TestStaticsCheck.learnDefaults(reads, testLoader, loader.newLoaderForSameDesign(), loader.loadedClasses);
    }

    /** @throws DesignException if the class is missing, fails to initialise, or implements no interface of hooks */
    private static Class<?> loadClass(DesignRequest request, DesignClassLoader loader) throws DesignException {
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
    private static void requireAllHooks(Class<?> type) throws DesignException {
        for (Method hook : type.getMethods()) {
            // A concrete class has an abstract method only if the method was added to an interface afterwards.
            if (Modifier.isAbstract(hook.getModifiers()) && !Modifier.isAbstract(type.getModifiers())) {
                throw new DesignException("design " + type.getName() + ": lacks the required hook " + hook.getName()
                        + "(); compile it with this version");
            }
        }
    }

    /** Rethrows the failure if pagetwin's own code is to blame. */
    private static DesignException explainLoadFailure(String name, Throwable e) {
        Throwable failure = CaughtExceptions.findRealFailure(e);
        if (!ThrowSites.hasSiteInDesign(failure) && !(failure instanceof LinkageError)) {
            throw CaughtExceptions.rethrow(failure);
        }
        return new DesignException("design " + name + ": cannot be loaded: " + ThrowSites.describe(failure));
    }

    /**
     * The design may inherit {@code leakedTags} from a class of pagetwin, so the analysis gets all superclasses too.
     */
    private static QueryCode analyseQueries(Class<?> design, DesignClassLoader loader) {
        Set<String> superclasses = new HashSet<>();
        for (Class<?> type = design; type != null; type = type.getSuperclass()) {
            superclasses.add(type.getName());
        }
        return QueryCode.analyse(
                design.getName(),
                name -> superclasses.contains(name) ? loader.classFile(name) : loader.ownClassFile(name));
    }
}
