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
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
 * <p>There are three kinds of call:
 *
 * <ul>
 *   <li>A <em>hook</em> is a method of the design that the kernel calls during a step. A step is one atomic kernel
 *       operation.
 *   <li>A <em>service</em> is a method of the kernel that a hook calls. The services are methods of an object called
 *       the <em>environment</em>, which the kernel passes to the design's {@code attach} method at boot. Services are
 *       recorded as children of their hook.
 *   <li>A <em>query</em> is a hook that pagetwin calls outside the step, to read and check the design's state.
 * </ul>
 *
 * <p>{@link #wrap} puts one dynamic proxy in front of the design, and another in front of its environment. Each proxy
 * sees a call as an {@link Invocation}, passes it on, and records it.
 *
 * <p>For each step, pagetwin calls {@link #start} and {@link #stepBegins}, runs the step, and calls {@link #stepEnds}.
 * Then it makes its queries, and calls {@link #stop} to get the recorded calls.
 *
 * <p>Hooks can nest. To test races, a service that accesses the page table may simulate a second CPU. That CPU may call
 * hooks of its own, while the first CPU's hook is still waiting for the service to return.
 */
public final class HookRecorder implements CallTracer {
    /** The most service calls that are recorded for one hook. A hook in an endless loop may make a million. */
    private static final int MAX_SERVICES = 10_000;

    /** The index of the argument {@code expected} of {@link PageTableEnv#compareAndExchange}. */
    private static final int EXPECTED_PTE = 2;

    /** The hooks that are recorded as queries. {@code get} reads a PTE, and the other two read saved tags. */
    private static final Set<String> QUERY_HOOKS = Set.of("get", "expectedTags", "expectedFileTags");

    /** The hooks and services that only return constants, and are not recorded. */
    private static final Set<String> CONSTANT_GETTERS = Set.of("savesAtUnmap", "scrubs", "geometry", "contPtes");

    /** Formats a call, and lists the objects that the call concerns (its operands). */
    private final CallFormatter formatter;

    /** Boots a kernel whose calls go through this recorder. */
    private final Function<HookRecorder, Kernel> booter;

    /** Caches the source location at which the design implements each hook. */
    private final Map<Method, CallSourceLocation> hookPlaces = new HashMap<>();

    /** The hook calls of the current step. */
    private final List<TracedCall> hooks = new ArrayList<>();

    /** The queries since the step began, without repeats. */
    private final Set<TracedCall> queries = new LinkedHashSet<>();

    /** The services that the running hook has called. */
    private List<TracedCall> services = new ArrayList<>();

    /** The number of the running hook's service calls beyond {@link #MAX_SERVICES}. */
    private int unrecordedServices;

    /**
     * Gives the number of hardware events, such as TLB flushes, that the step has logged so far. Each call is stored
     * with this number, so that a report can show the calls and the events in their true order.
     */
    private IntSupplier loggedEvents = () -> 0;

    /**
     * How much to record. {@code CALLS} records only the calls. {@code DETAILS} adds the fields that a hook has
     * changed, and the source line of each service call. {@code QUERIES} adds the queries to that.
     */
    private Level level = Level.NOTHING;

    private boolean inStep;
    private boolean inHook;

    /** Whether a page table service is running. Only such a service can let the second CPU call hooks. */
    private boolean inPageTableService;

    /**
     * A recorder for a kernel of this size.
     *
     * @param booter boots the kernel, with hooks that the given recorder has {@linkplain #wrap wrapped}
     */
    public HookRecorder(Bounds bounds, Function<HookRecorder, Kernel> booter) {
        this.formatter = new CallFormatter(bounds);
        this.booter = booter;
    }

    @Override
    public Kernel boot() {
        return booter.apply(this);
    }

    @Override
    public void countEventsBy(IntSupplier counter) {
        loggedEvents = counter;
    }

    @Override
    public void start(Level wanted) {
        level = wanted;
        hooks.clear();
        queries.clear();
    }

    @Override
    public TracedStep stop() {
        level = Level.NOTHING;
        inStep = false;
        return new TracedStep(List.copyOf(hooks), List.copyOf(queries));
    }

    @Override
    public void stepBegins() {
        inStep = true;
        queries.clear();
    }

    @Override
    public void stepEnds() {
        inStep = false;
    }

    /** Records that the MMU has updated the flags of a PTE by itself. */
    @Override
    public void hardwareMarks(MmId mm, Va va, boolean dirty) {
        if (level != Level.NOTHING) {
            currentCallList().add(TracedCall.ofHardwareUpdate(mm, va, dirty));
        }
    }

    /** Records that a trylock fails because a simulated other CPU holds the lock with this name. */
    @Override
    public void lockIsBusy(Supplier<String> lock) {
        if (level != Level.NOTHING) {
            String name = lock.get();
            currentCallList().add(TracedCall.ofOtherCpu("holds " + name, ObjectSymbols.in(name)));
        }
    }

    /** Where to record what the MMU or another CPU does: among the running hook's services, or else among the hooks. */
    private List<TracedCall> currentCallList() {
        return inHook ? services : hooks;
    }

    /**
     * Returns a proxy that records calls and passes them on to the design. The kernel must call this proxy.
     *
     * @param attached is called with the environment's proxy, each time that the kernel calls {@code attach}
     */
    public DesignHooks wrap(DesignHooks design, Consumer<Object> attached) {
        Class<?>[] hookInterfaces = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
                .filter(hookInterface -> hookInterface.isInstance(design))
                .toArray(Class<?>[]::new);
        return (DesignHooks) Invocation.newProxy(hookInterfaces, call -> {
            if (call.name().equals("attach")) {
                wrapEnvironment(design, call, attached);
            }
            return isRecorded(call) ? callHook(design, call) : call.invokeOn(design);
        });
    }

    /** Replaces the argument of a call of {@code attach}, the kernel's environment, by a recording proxy. */
    private void wrapEnvironment(DesignHooks design, Invocation attach, Consumer<Object> attached) {
        Object env = attach.arguments()[0];
        if (env != null) {
            Object recordedEnv = Invocation.newProxy(
                    attach.method().getParameterTypes(), service -> callService(design, env, service));
            attached.accept(recordedEnv);
            attach.arguments()[0] = recordedEnv;
        }
    }

    /**
     * Whether to record a call of a hook. A hook that the design calls from within another hook is not recorded. But a
     * hook that starts during a page table service belongs to another CPU, and is recorded.
     */
    private boolean isRecorded(Invocation hook) {
        boolean isCalledByDesign = inHook && !inPageTableService;
        if (level == Level.NOTHING || isCalledByDesign || CONSTANT_GETTERS.contains(hook.name())) {
            return false;
        }
        return inStep || (level == Level.QUERIES && QUERY_HOOKS.contains(hook.name()));
    }

    /** Calls a hook of the design, and records it with its services and the fields that it has changed. */
    private Invocation.Completion callHook(DesignHooks design, Invocation call) {
        CallSourceLocation place =
                hookPlaces.computeIfAbsent(call.method(), hook -> CallSourceLocation.ofHook(design.getClass(), hook));
        if (place.equals(CallSourceLocation.NOT_IMPLEMENTED) && call.method().isDefault()) {
            return callDefault(call);
        }
        boolean recordsFieldChanges = inStep && level != Level.CALLS;
        FieldSnapshot before = recordsFieldChanges ? FieldSnapshot.take(design) : null;
        services = new ArrayList<>();
        unrecordedServices = 0;
        inHook = true;
        Invocation.Completion completion = call.invokeOn(design);
        inHook = false;
        List<FieldChange> changes =
                before == null ? List.of() : FieldSnapshot.take(design).changesSince(before);
        // A hook that is called outside a step is a query.
        Collection<TracedCall> destination = inStep ? hooks : queries;
        destination.add(new TracedCall(
                call.name(),
                formatter.format(call, completion),
                formatter.operands(call, completion),
                place.text(),
                place.byUser(),
                completion.threw(),
                /* lostRace= */ false,
                List.copyOf(services),
                unrecordedServices,
                changes,
                eventsSoFar()));
        return completion;
    }

    /**
     * Calls a hook that the design does not override, so that the interface's default method runs. Some default
     * methods, such as {@code getAndClearAll}, call other hooks. Then those hooks are recorded, and the default method
     * is not. A default method that calls no other hook is recorded as "not implemented".
     */
    private Invocation.Completion callDefault(Invocation call) {
        int hooksBefore = hooks.size();
        Invocation.Completion completion = call.invokeDefaultMethod();
        if (inStep && hooks.size() == hooksBefore) {
            hooks.add(traceWithoutChildren(call, completion, CallSourceLocation.NOT_IMPLEMENTED));
        }
        return completion;
    }

    /**
     * Calls a service for the design, and records it. During a page table service, a racing CPU may run hooks of its
     * own. Recording the other CPU's hooks overwrites {@link #services} and {@link #inHook}, so these fields are
     * restored afterwards.
     */
    private Invocation.Completion callService(DesignHooks design, Object env, Invocation call) {
        List<TracedCall> servicesOfCaller = services;
        boolean calledByHook = inHook;
        int hooksBefore = hooks.size();
        inPageTableService = env instanceof PageTableEnv;
        Invocation.Completion completion = call.invokeOn(env);
        inPageTableService = false;
        inHook = calledByHook;
        services = servicesOfCaller;
        // A hook is added to the list only when it returns. So the other CPU's hooks are listed above the current hook,
        // although they ran in the middle of it. Add a marker at the point where they really ran.
        if (hooks.size() > hooksBefore) {
            services.add(TracedCall.ofOtherCpu("here runs what is shown above this hook", Set.of()));
        }
        if (!inHook || CONSTANT_GETTERS.contains(call.name())) {
            return completion;
        }
        if (services.size() < MAX_SERVICES) {
            CallSourceLocation callSite =
                    level == Level.CALLS ? CallSourceLocation.UNKNOWN : CallSourceLocation.ofCaller(design.getClass());
            services.add(traceWithoutChildren(call, completion, callSite));
        } else {
            unrecordedServices++;
        }
        return completion;
    }

    /** The number of hardware events in the running step so far; 0 outside a step. */
    private int eventsSoFar() {
        return inStep ? loggedEvents.getAsInt() : 0;
    }

    /** The record of a call that has neither services nor changed fields. */
    private TracedCall traceWithoutChildren(
            Invocation call, Invocation.Completion completion, CallSourceLocation place) {
        // compareAndExchange has lost a race if the PTE that it returns is not the expected PTE.
        boolean lostRace = call.name().equals("compareAndExchange")
                && !Objects.equals(call.arguments()[EXPECTED_PTE], completion.result());
        return new TracedCall(
                call.name(),
                formatter.format(call, completion),
                formatter.operands(call, completion),
                place.text(),
                place.byUser(),
                completion.threw(),
                lostRace,
                /* services= */ List.of(),
                /* unrecorded= */ 0,
                /* changes= */ List.of(),
                eventsSoFar());
    }
}
