package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.model.code.CallTracer.Level;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableEnv;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Records, for a {@link HookRecorder}, the services that one hook calls. A <em>hook</em> is a method of the design (the
 * implementation under test) that the kernel calls. A <em>service</em> is a method of the kernel that the hook calls.
 *
 * <p>Hooks can nest. To test races, a service that accesses the page table may simulate a second CPU. That CPU may call
 * hooks of its own, while the first CPU's hook is still waiting for the service to return.
 */
final class ServiceRecorder {
    /** The most service calls that are recorded for one hook. A hook in an endless loop may make a million. */
    private static final int MAX_SERVICES = 10_000;

    private final StepLog log;

    /** The services that the latest hook has called. */
    private List<TracedCall> services = new ArrayList<>();

    /** The number of its service calls beyond {@link #MAX_SERVICES}. */
    private int unrecordedCount;

    private boolean inHook;
    private boolean inPageTableService;

    ServiceRecorder(StepLog log) {
        this.log = log;
    }

    void hookBegins() {
        services = new ArrayList<>();
        unrecordedCount = 0;
        inHook = true;
    }

    void hookEnds() {
        inHook = false;
    }

    List<TracedCall> recorded() {
        return services;
    }

    int unrecordedCount() {
        return unrecordedCount;
    }

    /** Whether a hook is running, and is not waiting for a page table service, during which another CPU could run. */
    boolean isDesignRunning() {
        return inHook && !inPageTableService;
    }

    /** Records what the MMU or another CPU does: among the running hook's services, or else among the step's hooks. */
    void addInterference(TracedCall entry) {
        if (inHook) {
            services.add(entry);
        } else {
            log.add(entry);
        }
    }

    /** Passes a call of the design on to {@code env}, the kernel's object that has the services, and records it. */
    Invocation.Completion callService(DesignHooks design, Object env, Invocation call) {
        Invocation.Completion completion = invokeAllowingNestedHooks(env, call);
        if (!inHook || call.isConstantGetter()) {
            return completion;
        }
        if (services.size() < MAX_SERVICES) {
            boolean wantsSourceLine = log.level() != Level.CALLS;
            CallSourceLocation callSite =
                    wantsSourceLine ? CallSourceLocation.ofCaller(design.getClass()) : CallSourceLocation.UNKNOWN;
            services.add(log.simpleEntry(call, completion, callSite));
        } else {
            unrecordedCount++;
        }
        return completion;
    }

    /** Runs a service. A hook of another CPU overwrites {@link #services} and {@link #inHook}, so they are restored. */
    private Invocation.Completion invokeAllowingNestedHooks(Object env, Invocation call) {
        List<TracedCall> servicesOfCaller = services;
        boolean wasInHook = inHook;
        int hooksBefore = log.hookCount();

        inPageTableService = env instanceof PageTableEnv;
        Invocation.Completion completion = call.invokeOn(env);
        inPageTableService = false;

        inHook = wasInHook;
        services = servicesOfCaller;
        // A hook is added to the log only when it returns. So the other CPU's hooks are listed above the current hook,
        // although they ran in the middle of it. Add a marker at the point where they really ran.
        if (log.hookCount() > hooksBefore) {
            services.add(TracedCall.ofOtherCpu("here runs what is shown above this hook", Set.of()));
        }
        return completion;
    }
}
