package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.design.inspect.FieldValues;
import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.ObjectSymbols;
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
 * Records the calls between one kernel and its design (the implementation under test), for the trace of a failure. Only
 * the replay of a failure boots with a recorder, so recording does not slow a search down.
 *
 * <p>There are three kinds of call:
 *
 * <ul>
 *   <li>A hook is a method of the design that the kernel calls during a step.
 *   <li>A service is a method of the kernel that a hook calls, through the environment object that it got in
 *       {@code attach}. Services are recorded as children of their hook.
 *   <li>A query is a hook that the checker calls outside the step, to read the design's state.
 * </ul>
 *
 * <p>{@link #wrap} puts one dynamic proxy in front of the design, and another in front of its environment.
 */
public final class HookRecorder implements CallTracer {
    /** The most service calls that are recorded for one hook. A hook in an endless loop may make a million. */
    private static final int MAX_SERVICES = 10_000;

    /** The index of the argument {@code expected} of {@link PageTableEnv#compareAndExchange}. */
    private static final int EXPECTED_PTE = 2;

    private static final Set<String> QUERIES = Set.of("get", "expectedTags", "expectedFileTags");

    /** The hooks and services that only return constants, and are not recorded. */
    private static final Set<String> SETTINGS = Set.of("savesAtUnmap", "scrubs", "geometry", "contPtes");

    private final CallText text;
    private final Function<HookRecorder, Kernel> booter;
    private final Map<Method, CodePlace> hookPlaces = new HashMap<>();
    private final List<TracedCall> hooks = new ArrayList<>();
    private final Set<TracedCall> queries = new LinkedHashSet<>();

    /** The services that the running hook has called. */
    private List<TracedCall> services = new ArrayList<>();

    /** Counts the hardware events of the step so far, so that a report can show calls and events in their order. */
    private IntSupplier loggedEvents = () -> 0;

    /** The number of the running hook's service calls beyond {@link #MAX_SERVICES}. */
    private int unrecorded;

    /** How much to record. At {@code CALLS}, changed fields and the lines of service calls are left out. */
    private Level level = Level.NOTHING;
    private boolean inStep;
    private boolean inHook;

    /** Whether a page table service is running. During such a service, a simulated other CPU can call hooks too. */
    private boolean inService;

    /**
     * A recorder for a kernel of this size.
     *
     * @param booter boots the kernel, with hooks that the given recorder has {@linkplain #wrap wrapped}
     */
    public HookRecorder(Bounds bounds, Function<HookRecorder, Kernel> booter) {
        this.text = new CallText(bounds);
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

    @Override
    public void hardwareMarks(MmId mm, Va va, boolean dirty) {
        if (level != Level.NOTHING) {
            (inHook ? services : hooks).add(TracedCall.ofHardwareUpdate(mm, va, dirty));
        }
    }

    @Override
    public void lockIsBusy(Supplier<String> lock) {
        if (level != Level.NOTHING) {
            String name = lock.get();
            (inHook ? services : hooks).add(TracedCall.ofOtherCpu("holds " + name, ObjectSymbols.in(name)));
        }
    }

    /**
     * Returns the hooks that the kernel must call in place of the design's.
     *
     * @param attached gets each service object that the design receives
     */
    public DesignHooks wrap(DesignHooks design, Consumer<Object> attached) {
        Class<?>[] kinds = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
                .filter(kind -> kind.isInstance(design))
                .toArray(Class<?>[]::new);
        return (DesignHooks) Invocation.proxy(kinds, call -> {
            // In attach, the design gets a recording proxy in place of the kernel's environment.
            Object env = call.name().equals("attach") ? call.arguments()[0] : null;
            if (env != null) {
                Object recordedEnv = Invocation.proxy(
                        call.method().getParameterTypes(), service -> callService(design, env, service));
                attached.accept(recordedEnv);
                call.arguments()[0] = recordedEnv;
            }
            return isRecorded(call) ? callHook(design, call) : call.on(design);
        });
    }

    private boolean isRecorded(Invocation hook) {
        boolean isCalledByDesign = inHook && !inService;
        if (level == Level.NOTHING || isCalledByDesign || SETTINGS.contains(hook.name())) {
            return false;
        }
        return inStep || (level == Level.QUERIES && QUERIES.contains(hook.name()));
    }

    /** Calls a hook of the design, and records it with its services and the fields that it has changed. */
    private Invocation.Completion callHook(DesignHooks design, Invocation call) {
        CodePlace place = hookPlaces.computeIfAbsent(call.method(), hook -> CodePlace.ofHook(design.getClass(), hook));
        if (place.equals(CodePlace.NOT_IMPLEMENTED) && call.method().isDefault()) {
            return callDefault(call);
        }
        boolean recordsFieldChanges = inStep && level != Level.CALLS;
        FieldValues before = recordsFieldChanges ? FieldValues.of(design) : null;
        services = new ArrayList<>();
        unrecorded = 0;
        inHook = true;
        Invocation.Completion completion = call.on(design);
        inHook = false;
        List<FieldChange> changes =
                before == null ? List.of() : FieldValues.of(design).changesSince(before);
        (inStep ? hooks : queries)
                .add(new TracedCall(
                        call.name(),
                        text.of(call, completion),
                        text.operands(call, completion),
                        place.text(),
                        place.byUser(),
                        completion.threw(),
                        /* lostRace= */ false,
                        List.copyOf(services),
                        unrecorded,
                        changes,
                        inStep ? loggedEvents.getAsInt() : 0));
        return completion;
    }

    /**
     * Calls a hook that the design leaves to the interface's default. Some default methods, such as
     * {@code getAndClearAll}, call other hooks. Only those other hooks are then recorded. Otherwise the hook is
     * recorded as not implemented.
     */
    private Invocation.Completion callDefault(Invocation call) {
        int hooksBefore = hooks.size();
        Invocation.Completion completion = call.onDefault();
        if (inStep && hooks.size() == hooksBefore) {
            hooks.add(leafCall(call, completion, CodePlace.NOT_IMPLEMENTED));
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
        inService = env instanceof PageTableEnv;
        Invocation.Completion completion = call.on(env);
        inService = false;
        inHook = calledByHook;
        services = servicesOfCaller;
        if (hooks.size() > hooksBefore) {
            services.add(TracedCall.ofOtherCpu("here runs what is shown above this hook", Set.of()));
        }
        if (!inHook || SETTINGS.contains(call.name())) {
            return completion;
        }
        if (services.size() < MAX_SERVICES) {
            services.add(leafCall(
                    call,
                    completion,
                    level == Level.CALLS ? CodePlace.UNKNOWN : CodePlace.ofCaller(design.getClass())));
        } else {
            unrecorded++;
        }
        return completion;
    }

    /** The record of a call that has neither services nor changed fields. */
    private TracedCall leafCall(Invocation call, Invocation.Completion completion, CodePlace place) {
        // compareAndExchange has lost a race if the PTE that it returns is not the expected PTE.
        boolean lostRace = call.name().equals("compareAndExchange")
                && !Objects.equals(call.arguments()[EXPECTED_PTE], completion.result());
        return new TracedCall(
                call.name(),
                text.of(call, completion),
                text.operands(call, completion),
                place.text(),
                place.byUser(),
                completion.threw(),
                lostRace,
                /* services= */ List.of(),
                /* unrecorded= */ 0,
                /* changes= */ List.of(),
                inStep ? loggedEvents.getAsInt() : 0);
    }
}
