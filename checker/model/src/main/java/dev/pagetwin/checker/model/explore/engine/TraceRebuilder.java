package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Rebuilds the steps to a violation. The search keeps only keys and parent links, so this follows the links back to
 * collect the ordinals, and then expands each state again to pick the successor with the next ordinal.
 */
final class TraceRebuilder {
    private final Replayer replayer;
    private final ParentLookup parents;

    TraceRebuilder(Model model, ParentLookup parents) {
        this.replayer = new Replayer(model);
        this.parents = parents;
    }

    SearchResult.Violation traceBadStateOrStep(FirstViolations found, int level) {
        if (found.hasBadState()) {
            ShortestTrace trace = replay(ordinalsLeadingTo(level, found.badStatePosition()));
            return violation(replayer.findPropertyBrokenByState(), trace, /* isStall= */ false);
        }
        // No state is bad, but a step violates a property. The trace leads to the state before that step, and takes it.
        Deque<Integer> ordinals = ordinalsLeadingTo(level, found.badStepParentPosition());
        ordinals.addLast(found.badStepOrdinal());
        ShortestTrace trace = replay(ordinals);
        return violation(replayer.propertyBrokenByLastStep, trace, /* isStall= */ false);
    }

    SearchResult.Violation traceStall(int level, long position) {
        ShortestTrace trace = replay(ordinalsLeadingTo(level, position));
        return violation(replayer.findPropertyBrokenByStall(), trace, /* isStall= */ true);
    }

    private Deque<Integer> ordinalsLeadingTo(int lastLevel, long lastPosition) {
        Deque<Integer> ordinals = new ArrayDeque<>();
        long position = lastPosition;
        for (int level = lastLevel; level >= 0; level--) {
            ParentLookup.ParentLink link = parents.parentOf(level, position);
            ordinals.addFirst(link.ordinal());
            position = link.parent();
        }
        return ordinals;
    }

    private ShortestTrace replay(Deque<Integer> ordinals) {
        long[] initial = replayer.goToInitialState(ordinals.removeFirst());
        List<ShortestTrace.Step> steps = new ArrayList<>();
        for (int ordinal : ordinals) {
            steps.add(replayer.takeStep(ordinal));
        }
        return new ShortestTrace(initial, steps);
    }

    private static SearchResult.Violation violation(
            @Nullable String brokenProperty, ShortestTrace trace, boolean isStall) {
        // The search has seen a property break here, so the replay must see that too.
        if (brokenProperty == null) {
            throw new TraceNotRepeated("the model's property check is not deterministic");
        }
        return new SearchResult.Violation(brokenProperty, trace, isStall);
    }

    /** An {@link Expander} cannot take a single step, so this sink counts them all and keeps only the wanted one. */
    private static final class Replayer implements Sink {
        private static final int NO_ORDINAL = -1;
        private static final int NO_ACTION = -1;

        private final Expander expander;

        private final boolean hasPayloads;

        private long[] currentState = {};

        /** The kind of the step that has led to the current state; {@link #NO_ACTION} while a step is awaited. */
        private int lastAction;

        private @Nullable String propertyBrokenByLastStep;
        private @Nullable String propertyBrokenByStall;

        private int wantedOrdinal;

        private int stepsReceived;

        private Replayer(Model model) {
            this.expander = model.expander();
            this.hasPayloads = model.payloadWords() != 0;
        }

        private long[] goToInitialState(int ordinal) {
            awaitStep(ordinal);
            expander.emitInitialStates(this);
            requireStepTaken();
            return currentState;
        }

        private ShortestTrace.Step takeStep(int ordinal) {
            loadCurrentState();
            awaitStep(ordinal);
            expander.expand(this);
            requireStepTaken();
            return new ShortestTrace.Step(lastAction, ordinal, currentState);
        }

        private @Nullable String findPropertyBrokenByState() {
            loadCurrentState();
            return expander.violation();
        }

        private @Nullable String findPropertyBrokenByStall() {
            // The expander reports a stall only while it expands the state. So expand it, but take none of its steps.
            loadCurrentState();
            wantedOrdinal = NO_ORDINAL;
            expander.expand(this);
            return propertyBrokenByStall;
        }

        private void loadCurrentState() {
            // A step that breaks a property leads to no state. The search went on from here, so it saw no such step.
            if (propertyBrokenByLastStep != null) {
                throw new TraceNotRepeated("the model's steps are not deterministic");
            }
            expander.load(currentState, 0, currentState.length);
        }

        private void awaitStep(int ordinal) {
            wantedOrdinal = ordinal;
            stepsReceived = 0;
            lastAction = NO_ACTION;
        }

        private void requireStepTaken() {
            if (lastAction == NO_ACTION) {
                throw new TraceNotRepeated("the model's successors are not deterministic");
            }
        }

        private void takeIfWanted(int action, long[] nextState) {
            if (stepsReceived == wantedOrdinal) {
                lastAction = action;
                currentState = nextState;
            }
            stepsReceived++;
        }

        @Override
        public void successor(int action, long key) {
            takeIfWanted(action, new long[] {key});
        }

        @Override
        public void successor(int action, long keyHigh, long keyLow, long[] words, int from, int length) {
            takeIfWanted(action, hasPayloads ? Arrays.copyOfRange(words, from, from + length) : new long[] {keyLow});
        }

        @Override
        public void selfLoop(int action) {
            // A step back to the same state has an ordinal too, but is never part of a shortest trace.
            stepsReceived++;
        }

        @Override
        public void violatingTransition(int action, String property) {
            if (stepsReceived == wantedOrdinal) {
                propertyBrokenByLastStep = property;
            }
            takeIfWanted(action, /* nextState= */ new long[0]);
        }

        @Override
        public void stateStalls(String property) {
            propertyBrokenByStall = property;
        }

        @Override
        public void count(int counter) {
            // The search has already updated the coverage counters for these steps.
        }
    }
}
