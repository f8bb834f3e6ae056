package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.model.code.CallTracer.Level;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * The calls that a {@link HookRecorder} has recorded for one step of the kernel. A <em>hook</em> is a method of the
 * design, which is the implementation under test. A <em>service</em> is a method of the kernel that a hook calls.
 *
 * <p>The log has two parts: the hooks that the kernel calls during the step, and the <em>queries</em>, which are the
 * hooks that pagetwin calls afterwards to check the design's state.
 */
final class StepLog {
    /** The index of the argument {@code expected} of {@code PageTableEnv.compareAndExchange}. */
    private static final int EXPECTED_PTE = 2;

    private final CallFormatter formatter;
    private final List<TracedCall> hooks = new ArrayList<>();
    private final Set<TracedCall> queries = new LinkedHashSet<>();

    /** How much is being recorded. */
    private Level level = Level.NOTHING;

    private boolean inStep;

    /**
     * Gives the number of hardware events, such as TLB flushes, in the step so far. Each call is stored with this
     * number, so that a report can show the calls and the events in their true order.
     */
    private IntSupplier eventCounter = () -> 0;

    StepLog(CallFormatter formatter) {
        this.formatter = formatter;
    }

    void countEventsBy(IntSupplier counter) {
        eventCounter = counter;
    }

    /** Empties the log, and starts to record. */
    void start(Level wanted) {
        level = wanted;
        hooks.clear();
        queries.clear();
    }

    void stepBegins() {
        inStep = true;
        queries.clear();
    }

    void stepEnds() {
        inStep = false;
    }

    /** Stops recording, and returns the calls. */
    TracedStep stop() {
        level = Level.NOTHING;
        inStep = false;
        return new TracedStep(List.copyOf(hooks), List.copyOf(queries));
    }

    Level level() {
        return level;
    }

    boolean isInStep() {
        return inStep;
    }

    int hookCount() {
        return hooks.size();
    }

    /** Adds an entry to the step's list of hooks. */
    void add(TracedCall entry) {
        hooks.add(entry);
    }

    /**
     * Adds a hook that has ended, or a query if no step is running.
     *
     * @param services the services that the hook has called
     * @param unrecordedServices the number of its further service calls, which were too many to record
     * @param changes the design's fields that the hook has changed
     */
    void addHook(
            Invocation call,
            Invocation.Completion completion,
            CallSourceLocation location,
            List<TracedCall> services,
            int unrecordedServices,
            List<FieldChange> changes) {
        Collection<TracedCall> destination = inStep ? hooks : queries;
        destination.add(new TracedCall(
                call.name(),
                formatter.format(call, completion),
                formatter.operands(call, completion),
                location.text(),
                location.origin(),
                completion.threw(),
                /* lostRace= */ false,
                List.copyOf(services),
                unrecordedServices,
                changes,
                eventsSoFar()));
    }

    /** Builds the entry for a call that has neither called services nor changed fields. Does not add it to the log. */
    TracedCall simpleEntry(Invocation call, Invocation.Completion completion, CallSourceLocation location) {
        // compareAndExchange has lost a race if the PTE that it returns is not the expected PTE.
        boolean lostRace = call.name().equals("compareAndExchange")
                && !Objects.equals(call.arguments()[EXPECTED_PTE], completion.result());
        return new TracedCall(
                call.name(),
                formatter.format(call, completion),
                formatter.operands(call, completion),
                location.text(),
                location.origin(),
                completion.threw(),
                lostRace,
                /* services= */ List.of(),
                /* unrecorded= */ 0,
                /* changes= */ List.of(),
                eventsSoFar());
    }

    private int eventsSoFar() {
        return inStep ? eventCounter.getAsInt() : 0;
    }
}
