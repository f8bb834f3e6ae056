package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.design.inspect.FieldSnapshot;
import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.text.ObjectSymbols;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.lang.reflect.Method;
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
        Class<?>[] hookInterfaces = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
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
}
