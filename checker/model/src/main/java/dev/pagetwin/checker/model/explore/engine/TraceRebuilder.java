package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Rebuilds the steps that lead to a violation which a breadth-first search has found. The search knows a state by its
 * <em>level</em> (its depth) and its <em>position</em> in that level. It does not keep the states of earlier levels.
 * For each of them it keeps only a link: the parent's position, and the state's <em>ordinal</em>, which is its index
 * among the parent's successors. So the trace is rebuilt in two passes:
 *
 * <ol>
 *   <li>Follow the links back to an initial state, and collect the ordinals.
 *   <li>Replay forward: expand each state again, and pick the successor with the next ordinal.
 * </ol>
 */
final class TraceRebuilder {
    /** Checks the state that was loaded into it last, and passes each successor of that state to a {@link Sink}. */
    private final Expander expander;

    private final SuccessorPicker picker;
    private final ParentLookup parents;

    TraceRebuilder(Model model, ParentLookup parents) {
        this.expander = model.expander();
        this.picker = new SuccessorPicker(/* hasPayloads= */ model.payloadWords() != 0);
        this.parents = parents;
    }

    /** Builds the violation, with its trace, for the first state or step of this level that breaks a property. */
    SearchResult.Violation traceBadStateOrStep(FirstViolations found, int level) {
        if (found.hasBadState()) {
            ShortestTrace trace = replay(ordinalsLeadingTo(level, found.badStatePosition()));
            loadPickedState();
            return new SearchResult.Violation(requireRepeated(expander.violation()), trace, /* ofProgress= */ false);
        }
        // No state is bad, but a step violates a property. The trace leads to the state before that step, and takes it.
        Deque<Integer> ordinals = ordinalsLeadingTo(level, found.badStepParentPosition());
        ordinals.addLast(found.badStepOrdinal());
        ShortestTrace trace = replay(ordinals);
        return new SearchResult.Violation(requireRepeated(picker.propertyBrokenByStep), trace, /* ofProgress= */ false);
    }

    /** Builds the violation, with its trace, for a state that cannot make progress, as in a deadlock. */
    SearchResult.Violation traceStall(int level, long position) {
        ShortestTrace trace = replay(ordinalsLeadingTo(level, position));
        loadPickedState();
        // The expander reports a stall only while it expands the state. No successor is picked this time.
        expander.expand(picker);
        return new SearchResult.Violation(requireRepeated(picker.propertyBrokenByStall), trace, /* ofProgress= */ true);
    }

    /**
     * Returns the name of the property that the replay has broken. The search saw a violation, so there must be one.
     */
    private static String requireRepeated(@Nullable String brokenProperty) {
        if (brokenProperty == null) {
            throw new TraceNotRepeated("the model's property check is not deterministic");
        }
        return brokenProperty;
    }

    /** Takes the steps with these ordinals. The first ordinal selects the initial state. */
    private ShortestTrace replay(Deque<Integer> ordinals) {
        picker.prepareToPick(ordinals.removeFirst());
        expander.emitInitialStates(picker);
        long[] initial = picker.pickedState();
        List<ShortestTrace.Step> steps = new ArrayList<>();
        for (int ordinal : ordinals) {
            loadPickedState();
            picker.prepareToPick(ordinal);
            expander.expand(picker);
            steps.add(new ShortestTrace.Step(picker.pickedAction, ordinal, picker.pickedState()));
        }
        return new ShortestTrace(initial, steps);
    }

    /** Loads the state that was picked last into the expander. */
    private void loadPickedState() {
        // Only the last step of a trace may violate a property, and nothing is loaded after such a step.
        if (picker.propertyBrokenByStep != null) {
            throw new TraceNotRepeated("the model's steps are not deterministic");
        }
        long[] state = picker.pickedState();
        expander.load(state, 0, state.length);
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

    /** Receives all steps from a state, and keeps only the one with the wanted ordinal. */
    private static final class SuccessorPicker implements Sink {
        private static final int NOT_PICKED = -1;

        /** Whether states have a full encoding (payload) beside their key. If not, a state is its key of one long. */
        private final boolean hasPayloads;

        private int wantedOrdinal;

        /** The ordinal of the step that is received next. */
        private int ordinal;

        /** The number for the kind of the picked step, or {@link #NOT_PICKED}. */
        private int pickedAction;

        private long[] pickedState = {};

        /** The property that the picked step violates, or null. */
        private @Nullable String propertyBrokenByStep;

        /** The property that the expanded state violates by making no progress, or null. */
        private @Nullable String propertyBrokenByStall;

        private SuccessorPicker(boolean hasPayloads) {
            this.hasPayloads = hasPayloads;
        }

        private void prepareToPick(int wanted) {
            wantedOrdinal = wanted;
            ordinal = 0;
            pickedAction = NOT_PICKED;
        }

        private long[] pickedState() {
            if (pickedAction < 0) {
                throw new TraceNotRepeated("the model's successors are not deterministic");
            }
            return pickedState;
        }

        private void pickIfWanted(int action, long[] state) {
            if (ordinal == wantedOrdinal) {
                pickedAction = action;
                pickedState = state;
            }
            ordinal++;
        }

        @Override
        public void successor(int action, long key) {
            pickIfWanted(action, new long[] {key});
        }

        @Override
        public void successor(int action, long hi, long lo, long[] words, int from, int length) {
            // hi and lo are the halves of the state's key. A key of one long is in lo.
            pickIfWanted(action, hasPayloads ? Arrays.copyOfRange(words, from, from + length) : new long[] {lo});
        }

        @Override
        public void selfLoop(int action) {
            // A step back to the same state has an ordinal too, but is never part of a shortest trace.
            ordinal++;
        }

        @Override
        public void violatingTransition(int action, String property) {
            if (ordinal == wantedOrdinal) {
                propertyBrokenByStep = property;
            }
            pickIfWanted(action, /* state= */ new long[0]);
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
