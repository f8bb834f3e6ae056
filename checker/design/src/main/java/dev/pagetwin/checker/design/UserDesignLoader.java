package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.design.inspect.Inspector;
import dev.pagetwin.checker.design.inspect.TestStaticsCheck;
import dev.pagetwin.checker.design.lines.StaticReads;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.impl.arch.DesignHooks;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Loads a {@link UserDesign} in a new {@link DesignClassLoader}, also if a JUnit test has already loaded its class. */
final class UserDesignLoader {
    private UserDesignLoader() {}

    static UserDesign load(DesignRequest request) throws DesignException {
        DesignClassLoader loader = request.newLoader();
        Class<?> type = DesignLoadSteps.loadClass(request, loader);
        try {
            DesignLoadSteps.requireAllHooks(type);
            DesignInstantiator instantiator = DesignConstructors.findMatching(type, request.name());
            return inspect(request, loader, instantiator);
        } catch (DesignException | BadInput e) {
            throw e;
        } catch (Throwable e) {
            throw DesignLoadSteps.explainLoadFailure(request.name(), e);
        }
    }

    private static UserDesign inspect(DesignRequest request, DesignClassLoader loader, DesignInstantiator instantiator)
            throws DesignException {
        // No kernel uses this instance. It only tells the design's traits.
        DesignHooks sample = instantiator.newInstance();
        loader.loadOwnClasses();
        Class<? extends DesignHooks> type = sample.getClass();
        DesignTraits traits = DesignTraits.read(sample, loader.lineCoverage());
        Inspector inspector = new Inspector(
                sample, loader.loadedClasses, loader.lineCoverage(), DesignLoadSteps.analyseLeakCheck(type, loader));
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
}
