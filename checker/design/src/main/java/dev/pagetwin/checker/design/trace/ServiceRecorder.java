package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.model.code.CallTracer.Level;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableEnv;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Records the services that one hook calls. Hooks can nest: a page table service may simulate a second CPU, which calls
 * hooks of its own.
 */
final class ServiceRecorder {
    /** A limit for one hook, which may make a million calls in an endless loop. */
    private static final int MAX_SERVICES = 10_000;

    private final StepLog log;

    private List<TracedCall> services = new ArrayList<>();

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

    /** A hook of another CPU overwrites {@link #services} and {@link #inHook}, so they are restored. */
    private Invocation.Completion invokeAllowingNestedHooks(Object env, Invocation call) {
        List<TracedCall> servicesOfCaller = services;
        boolean wasInHook = inHook;
        int hooksBefore = log.hookCount();

        inPageTableService = env instanceof PageTableEnv;
        Invocation.Completion completion = call.invokeOn(env);
        inPageTableService = false;

        inHook = wasInHook;
        services = servicesOfCaller;
        // A hook is logged when it returns, so the other CPU's hooks are listed above this one. Mark where they ran.
        if (log.hookCount() > hooksBefore) {
            services.add(TracedCall.ofOtherCpu("here runs what is shown above this hook", Set.of()));
        }
        return completion;
    }
}
