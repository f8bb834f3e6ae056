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

/** The calls of one step: the hooks during it, and the queries with which pagetwin checks the design afterwards. */
final class StepLog {
    /** The index of the argument {@code expected} of {@code PageTableEnv.compareAndExchange}. */
    private static final int EXPECTED_PTE = 2;

    private final CallFormatter formatter;
    private final List<TracedCall> hooks = new ArrayList<>();
    private final Set<TracedCall> queries = new LinkedHashSet<>();

    private Level level = Level.NOTHING;

    private boolean inStep;

    /** Counts the step's hardware events, so that a report can show calls and events in their true order. */
    private IntSupplier eventCounter = () -> 0;

    StepLog(CallFormatter formatter) {
        this.formatter = formatter;
    }

    void countEventsBy(IntSupplier counter) {
        eventCounter = counter;
    }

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

    void add(TracedCall entry) {
        hooks.add(entry);
    }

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
