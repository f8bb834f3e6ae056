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
 * Records the calls between one kernel and its design (the implementation under test), so that the report of a failure
 * can show them. A failure is replayed once it is found, and only that replay uses a recorder. So recording does not
 * slow a search down.
 *
 * <p>A <em>hook</em> is a method of the design that the kernel calls. A <em>service</em> is a method of the kernel that
 * a hook calls. {@link #wrap} puts one dynamic proxy in front of the hooks, and another in front of the services. Each
 * proxy sees a call as an {@link Invocation}, passes it on, and records it.
 *
 * <p>For each step of the kernel, pagetwin calls {@link #start} and {@link #stepBegins}, runs the step, and calls
 * {@link #stepEnds}. Then it calls some hooks itself, to check the design's state. These calls are <em>queries</em>.
 * Finally it calls {@link #stop} to get the recorded calls.
 */
public final class HookRecorder implements CallTracer {
    /** The hooks that are recorded as queries. {@code get} reads a PTE, and the other two read saved tags. */
    private static final Set<String> QUERY_HOOKS = Set.of("get", "expectedTags", "expectedFileTags");

    private final StepLog log;

    private final CallFormatter formatter;
    private final ServiceRecorder services;

    /** Boots a kernel whose calls go through this recorder. */
    private final Function<HookRecorder, Kernel> booter;

    /** Caches the source location at which the design implements each hook. */
    private final Map<Method, CallSourceLocation> hookLocations = new HashMap<>();

    /**
     * A recorder for a kernel of this size.
     *
     * @param booter boots the kernel, with hooks that the given recorder has {@linkplain #wrap wrapped}
     */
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

    /** Records that the MMU has updated the flags of a PTE by itself. */
    @Override
    public void hardwareMarks(MmId mm, Va va, boolean dirty) {
        if (isRecording()) {
            services.addInterference(TracedCall.ofHardwareUpdate(mm, va, dirty));
        }
    }

    /** Records that a trylock fails because a simulated other CPU holds the lock with this name. */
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
     * Returns a proxy that records calls and passes them on to the design. The kernel must call this proxy.
     *
     * @param onAttach receives the proxy of the services, each time that the kernel calls the design's {@code attach}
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

    /**
     * At boot, the kernel calls {@code attach(env)}, where {@code env} is the object that has the services. This method
     * replaces that argument by a recording proxy.
     */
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

    /** Calls a hook of the design, and records it with its services and the fields that it has changed. */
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

    /**
     * Calls a hook that the design does not override, so that the interface's default method runs. Some default
     * methods, such as {@code getAndClearAll}, call other hooks. Then those hooks are recorded, and the default method
     * is not. A default method that calls no other hook is recorded as "not implemented".
     */
    private Invocation.Completion callDefault(Invocation call) {
        int hooksBefore = log.hookCount();
        Invocation.Completion completion = call.invokeDefaultMethod();
        if (log.isInStep() && log.hookCount() == hooksBefore) {
            log.add(log.simpleEntry(call, completion, CallSourceLocation.NOT_IMPLEMENTED));
        }
        return completion;
    }
}
