package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.design.inspect.Inspector;
import dev.pagetwin.checker.design.inspect.TestStaticsCheck;
import dev.pagetwin.checker.design.lines.StaticReads;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.impl.arch.DesignHooks;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Loads a {@link UserDesign}, the user's class under test, in three steps:
 *
 * <ol>
 *   <li>A new {@link DesignClassLoader} loads the class. It rewrites the bytecode to detect hangs, check locks and
 *       measure line coverage. A class that a JUnit test has already loaded is therefore loaded a second time.
 *   <li>{@link DesignConstructors} finds the constructor for the parameters in a name such as {@code Pool(8,true)}.
 *   <li>If the design saves tags, the {@link Inspector} tries it out on many swap-outs, to learn how many objects may
 *       remain in each field once swap is empty. Later runs use that to find leaks.
 * </ol>
 */
final class UserDesignLoader {
    private UserDesignLoader() {}

    /** @param checksLeaks whether the inspector tries the design out, to learn where to look for leaks */
    static UserDesign load(DesignRequest request, boolean checksLeaks) throws DesignException {
        DesignClassLoader loader = request.newLoader();
        Class<?> type = DesignLoadSteps.loadClass(request, loader);
        try {
            DesignLoadSteps.requireAllHooks(type);
            DesignInstantiator instantiator = DesignConstructors.findMatching(type, request.name());
            return inspect(request, loader, instantiator, checksLeaks);
        } catch (DesignException | BadInput e) {
            throw e;
        } catch (Throwable e) {
            throw DesignLoadSteps.explainLoadFailure(request.name(), e);
        }
    }

    private static UserDesign inspect(
            DesignRequest request, DesignClassLoader loader, DesignInstantiator instantiator, boolean checksLeaks)
            throws DesignException {
        // No kernel uses this instance. It only tells which hooks the design has, and how they are configured.
        DesignHooks sample = instantiator.newInstance();
        Class<? extends DesignHooks> type = sample.getClass();
        DesignTraits traits = DesignTraits.read(sample, loader.lineCoverage());
        Inspector inspector = new Inspector(
                instantiator::newInstanceUnchecked,
                loader.loadedClasses,
                checksLeaks,
                traits.triesLocks(),
                DesignLoadSteps.analyseLeakCheck(type, loader));
        TestStaticsCheck staticsCheck = watchStaticFields(type, loader, request.testLoader());
        staticsCheck.requireUnset();
        // The inspector has run some lines of the design, but without comparing the results with the specification.
        // Those lines must not count as covered.
        loader.lineCoverage().reset();
        String name = type.getSimpleName() + instantiator.argumentText();
        UserDesignBooter booter = new UserDesignBooter(name, instantiator, inspector, staticsCheck);
        return new UserDesign(request, loader, type, traits, booter);
    }

    /**
     * Creates a check that a JUnit test does not set a static field of the design. Setting such a field is a mistake:
     * the test changes only its own copy of the class, while pagetwin runs a reloaded copy.
     *
     * @param testLoader the class loader of the JUnit test; null outside a test, where there is nothing to check
     */
    private static TestStaticsCheck watchStaticFields(
            Class<?> type, DesignClassLoader loader, @Nullable ClassLoader testLoader) {
        if (testLoader == null) {
            return TestStaticsCheck.NONE;
        }
        StaticReads reads = StaticReads.search(type.getName(), loader::ownClassFile);
        return TestStaticsCheck.learnDefaults(reads, testLoader, loader.newLoaderForSameDesign(), loader.loadedClasses);
    }
}
