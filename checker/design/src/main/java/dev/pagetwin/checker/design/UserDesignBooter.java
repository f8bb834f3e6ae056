package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.design.inspect.HookWiring;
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
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.Bounds;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Boots kernels for a {@link UserDesign}. Each kernel runs the core mm code of pagetwin's reference implementation,
 * and calls the hooks of a new instance of the user's class.
 *
 * @param designName the name for messages, such as {@code Pool(8,true)}
 * @param inspector takes over the saving of each instance's state, and looks for leaks in it
 * @param testStatics detects that a JUnit test has set a static field of the design
 */
record UserDesignBooter(
        String designName, DesignInstantiator instantiator, Inspector inspector, TestStaticsCheck testStatics) {
    /**
     * Boots a kernel whose calls of the design go through the recorder, if there is one.
     *
     * @throws BadInput if the design's constructor fails, or a hook does while the kernel boots
     * @throws RuntimeException if pagetwin's own code fails
     */
    Kernel boot(Bounds bounds, @Nullable HookRecorder recorder) {
        // A JUnit test may have set a static field after the design was loaded.
        testStatics.requireUnset();
        DesignHooks design = instantiator.newInstanceUnchecked();
        try {
            HangDetector.resetBudget(Reference.geometry(bounds));
            return bootInstance(bounds, design, recorder);
        } catch (Throwable e) {
            Throwable failure = CaughtExceptions.findRealFailure(e);
            if (!DesignLoadSteps.isThrownInDesign(failure)) {
                throw CaughtExceptions.rethrow(failure);
            }
            BadInput bootFailure =
                    new BadInput("design " + designName + ": does not boot, " + ThrowSites.describe(failure));
            bootFailure.initCause(failure);
            throw bootFailure;
        }
    }

    private Kernel bootInstance(Bounds bounds, DesignHooks design, @Nullable HookRecorder recorder) {
        // Collect the services: the kernel's objects to which the design may keep references. When the design's state
        // is copied, the services must be left out.
        List<Object> services = new ArrayList<>();
        DesignHooks calledHooks = recorder == null ? design : recorder.wrap(design, services::add);
        // Paths is the table of the kernel's code paths. Replace the paths that must call the design's hooks.
        Paths paths = HookWiring.paths(calledHooks, design.getClass(), services::add);
        // A design without ArchHooks gets the reference's hooks for saving and restoring tags.
        ArchHooks archHooks = calledHooks instanceof ArchHooks hooks ? hooks : Reference.hooks(bounds.profile());
        // Every page frame starts with non-zero tags, to expose a design that relies on zero tags in a new frame.
        Kernel kernel = Reference.bootWithStaleTags(bounds, archHooks, paths);
        services.add(kernel.tagAccess());
        services.add(kernel.geometry());
        inspector.attach(kernel, design, services);
        return kernel;
    }
}
