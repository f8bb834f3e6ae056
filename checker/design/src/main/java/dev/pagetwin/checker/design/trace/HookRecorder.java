package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.design.inspect.FieldSnapshot;
import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.code.CallTracer.Level;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.text.ObjectSymbols;
import dev.pagetwin.impl.Holdings;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Records the hooks and services between a kernel and its design, through dynamic proxies. Only the replay of a failure
 * uses it, so it slows no search. For each step, call {@link #start}, {@link #stepBegins}, {@link #stepEnds} and
 * {@link #stop}. The hooks that pagetwin itself calls between the last two are queries.
 */
public final class HookRecorder implements CallTracer {
    private static final Set<String> QUERY_HOOKS = Set.of("get", "expectedTags", "expectedFileTags");

    private final StepLog log;

    private final CallFormatter formatter;
    private final ServiceRecorder services;

    private final Function<HookRecorder, Kernel> booter;

    private final Map<Method, CallSourceLocation> hookLocations = new HashMap<>();

    public HookRecorder(Bounds bounds, Function<HookRecorder, Kernel> booter) {
        this.formatter = new CallFormatter(bounds);
        this.log = new StepLog(formatter);
        this.services = new ServiceRecorder(log);
        this.booter = booter;
    }

    @Override
    public Kernel boot() {
        return booter.apply(this);
    }

    @Override
    public void countEventsBy(IntSupplier counter) {
        log.countEventsBy(counter);
    }

    @Override
    public void start(Level wanted) {
        log.start(wanted);
    }

    @Override
    public void stepBegins() {
        log.stepBegins();
    }

    @Override
    public void stepEnds() {
        log.stepEnds();
    }

    @Override
    public TracedStep stop() {
        return log.stop();
    }

    @Override
    public void hardwareMarks(MmId mm, Va va, boolean dirty) {
        if (isRecording()) {
            services.addInterference(TracedCall.ofHardwareUpdate(mm, va, dirty));
        }
    }

    @Override
    public void lockIsBusy(Supplier<String> lock) {
        if (isRecording()) {
            // The name is free text, made of names in the design's own code, and it may mention a page or a slot.
            String name = lock.get();
            services.addInterference(TracedCall.ofOtherCpu("holds " + name, ObjectSymbols.in(name)));
        }
    }

    private boolean isRecording() {
        return log.level() != Level.NOTHING;
    }

    /**
     * The kernel must call the returned proxy. {@code onAttach} gets the proxy of the services at each {@code attach}.
     */
    public DesignHooks wrap(DesignHooks design, Consumer<Object> onAttach) {
        Class<?>[] hookInterfaces = Stream.of(
                        ArchHooks.class, PageTableHooks.class, TagStorageHooks.class, Holdings.class)
                .filter(hookInterface -> hookInterface.isInstance(design))
                .toArray(Class<?>[]::new);
        return (DesignHooks) Invocation.newProxy(hookInterfaces, call -> {
            if (call.name().equals("attach")) {
                wrapServices(design, call, onAttach);
            }
            return shouldRecord(call) ? callAndRecord(design, call) : call.invokeOn(design);
        });
    }

    private void wrapServices(DesignHooks design, Invocation attach, Consumer<Object> onAttach) {
        Object env = attach.arguments()[0];
        if (env != null) {
            Class<?>[] envInterface = attach.method().getParameterTypes();
            Object proxy = Invocation.newProxy(envInterface, service -> services.callService(design, env, service));
            onAttach.accept(proxy);
            attach.arguments()[0] = proxy;
        }
    }

    private boolean shouldRecord(Invocation hook) {
        boolean isCalledByDesignItself = services.isDesignRunning();
        if (!isRecording() || isCalledByDesignItself || hook.isConstantGetter()) {
            return false;
        }
        return log.isInStep() || (log.level() == Level.DETAILS_AND_QUERIES && QUERY_HOOKS.contains(hook.name()));
    }

    private Invocation.Completion callAndRecord(DesignHooks design, Invocation call) {
        CallSourceLocation location = hookLocations.computeIfAbsent(
                call.method(), hook -> CallSourceLocation.ofHook(design.getClass(), hook));
        if (location.equals(CallSourceLocation.NOT_IMPLEMENTED) && call.method().isDefault()) {
            return callDefault(call);
        }
        boolean wantsFieldChanges = log.isInStep() && log.level() != Level.CALLS;
        FieldSnapshot before = wantsFieldChanges ? FieldSnapshot.take(design) : null;

        services.hookBegins();
        Invocation.Completion completion = call.invokeOn(design);
        services.hookEnds();

        List<FieldChange> changes =
                before == null ? List.of() : FieldSnapshot.take(design).changesSince(before, formatter::asPackedTags);
        log.addHook(call, completion, location, services.recorded(), services.unrecordedCount(), changes);
        return completion;
    }

    /** If the default method calls other hooks, only those are recorded. Otherwise it is "not implemented". */
    private Invocation.Completion callDefault(Invocation call) {
        int hooksBefore = log.hookCount();
        Invocation.Completion completion = call.invokeDefaultMethod();
        if (log.isInStep() && log.hookCount() == hooksBefore) {
            log.add(log.simpleEntry(call, completion, CallSourceLocation.NOT_IMPLEMENTED));
        }
        return completion;
    }

    /**
     * Records the services that one hook calls. Hooks can nest: a page table service may simulate a second CPU, which
     * calls hooks of its own.
     */
    private static final class ServiceRecorder {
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

        /**
         * Whether a hook is running, and is not waiting for a page table service, during which another CPU could run.
         */
        boolean isDesignRunning() {
            return inHook && !inPageTableService;
        }

        /**
         * Records what the MMU or another CPU does: among the running hook's services, or else among the step's hooks.
         */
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
            // A hook is logged when it returns, so the other CPU's hooks are listed above this one. Mark where they
            // ran.
            if (log.hookCount() > hooksBefore) {
                services.add(TracedCall.ofOtherCpu("here runs what is shown above this hook", Set.of()));
            }
            return completion;
        }
    }
}
