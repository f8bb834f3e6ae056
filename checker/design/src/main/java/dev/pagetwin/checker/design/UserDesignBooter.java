package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.design.inspect.Inspector;
import dev.pagetwin.checker.design.inspect.TestStaticsCheck;
import dev.pagetwin.checker.design.trace.HookRecorder;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.path.shared.HookWiring;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.Bounds;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Boots reference kernels, each of which calls the hooks of a new instance of a user's design. */
record UserDesignBooter(
        String designName,
        DesignInstantiator instantiator,
        Inspector inspector,
        TestStaticsCheck testStatics,
        boolean failsOnLeftovers) {

    UserDesignBooter failingOnLeftovers() {
        return new UserDesignBooter(designName, instantiator, inspector, testStatics, /* failsOnLeftovers= */ true);
    }
    /**
     * @throws BadInput if the design's constructor fails, a hook fails at boot, or a test has set a static field
     * @throws RuntimeException if pagetwin's own code fails
     */
    Kernel boot(Bounds bounds, @Nullable HookRecorder recorder) {
        // A JUnit test may have set a static field after the design was loaded.
        testStatics.requireUnset();
        DesignHooks design = instantiator.newInstanceUnchecked();
        try {
            // Booting already calls hooks, so start the detection of endless loops.
            HangDetector.resetBudget(Reference.geometry(bounds));
            return bootInstance(bounds, design, recorder);
        } catch (Throwable e) {
            Throwable failure = CaughtExceptions.findRealFailure(e);
            if (!ThrowSites.hasSiteInDesign(failure)) {
                throw CaughtExceptions.rethrow(failure);
            }
            BadInput bootFailure =
                    new BadInput("design " + designName + ": does not boot, " + ThrowSites.describe(failure));
            bootFailure.initCause(failure);
            throw bootFailure;
        }
    }

    private Kernel bootInstance(Bounds bounds, DesignHooks design, @Nullable HookRecorder recorder) {
        // The inspector must know the services, so that it does not copy them as part of the design's state.
        List<Object> services = new ArrayList<>();
        DesignHooks calledHooks = recorder == null ? design : recorder.wrap(design, services::add);
        Paths paths = HookWiring.addTo(Paths.REFERENCE, calledHooks, design.getClass(), services::add);
        ArchHooks archHooks = calledHooks instanceof ArchHooks hooks ? hooks : Reference.hooksFor(bounds.profile());
        // Every page frame starts with non-zero tags, to expose a design that relies on zero tags in a new frame.
        Kernel kernel = Reference.bootWithStaleTags(bounds, archHooks, paths);
        services.add(kernel.tagAccess());
        services.add(kernel.geometry());
        inspector.attach(kernel, bounds, design, services, failsOnLeftovers);
        return kernel;
    }
}
