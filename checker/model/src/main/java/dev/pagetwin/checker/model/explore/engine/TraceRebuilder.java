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

    private final Picker picker;
    private final ParentLookup parents;

    TraceRebuilder(Model model, ParentLookup parents) {
        this.expander = model.expander();
        this.picker = new Picker(model.payloadWords());
        this.parents = parents;
    }

    /** Builds the violation, with its trace, for the first bad state or bad step that was found in this level. */
    SearchResult.Violation violation(FirstViolations found, int level) {
        if (found.hasBadState()) {
            ShortestTrace trace = replay(ordinalsLeadingTo(level, found.badStatePosition()));
            loadPicked();
            return violation(expander.violation(), trace, /* ofProgress= */ false);
        }
        // No state is bad, but a step violates a property. The trace leads to the state before that step, and takes it.
        Deque<Integer> ordinals = ordinalsLeadingTo(level, found.badStepParentPosition());
        ordinals.addLast(found.badStepOrdinal());
        ShortestTrace trace = replay(ordinals);
        return violation(picker.brokenProperty, trace, /* ofProgress= */ false);
    }

    /** Builds the violation, with its trace, for a state that cannot make progress. */
    SearchResult.Violation stall(int level, long position) {
        ShortestTrace trace = replay(ordinalsLeadingTo(level, position));
        loadPicked();
        // The expander reports a lack of progress only while it expands the state.
        expander.expand(picker);
        return violation(picker.brokenProgressProperty, trace, /* ofProgress= */ true);
    }

    private static SearchResult.Violation violation(
            @Nullable String brokenProperty, ShortestTrace trace, boolean ofProgress) {
        // The search has seen a violation here. If the replay sees none, the model has behaved differently.
        if (brokenProperty == null) {
            throw new TraceNotRepeated("the model's property check is not deterministic");
        }
        return new SearchResult.Violation(brokenProperty, trace, ofProgress);
    }

    /** Takes the steps with these ordinals. The first ordinal selects the initial state. */
    private ShortestTrace replay(Deque<Integer> ordinals) {
        picker.want(ordinals.removeFirst());
        expander.emitInitialStates(picker);
        long[] initial = picker.state();
        List<ShortestTrace.Step> steps = new ArrayList<>();
        for (int ordinal : ordinals) {
            loadPicked();
            picker.want(ordinal);
            expander.expand(picker);
            steps.add(new ShortestTrace.Step(picker.action, ordinal, picker.state()));
        }
        return new ShortestTrace(initial, steps);
    }

    /** Loads the state that was picked last into the expander. */
    private void loadPicked() {
        // Only the last step of a trace may violate a property, and nothing is loaded after such a step.
        if (picker.brokenProperty != null) {
            throw new TraceNotRepeated("the model's steps are not deterministic");
        }
        expander.load(picker.state(), 0, picker.state().length);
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

    /** Receives all successors of a state, and keeps only the one whose ordinal was passed to {@link #want}. */
    private static final class Picker implements Sink {
        /** The length of an encoded state in longs, or 0 if a state is just its one-word key. */
        private final int payloadWords;

        /** How many more successors to skip before picking one. Negative after the pick. */
        private int toSkip;

        /** The number for the kind of the picked step, or -1 if nothing was picked yet. */
        private int action;

        private long[] state = {};

        /** The property that the picked step violates, or null. */
        private @Nullable String brokenProperty;

        /** The progress property that the expanded state violates, or null. */
        private @Nullable String brokenProgressProperty;

        private Picker(int payloadWords) {
            this.payloadWords = payloadWords;
        }

        private void want(int ordinal) {
            toSkip = ordinal;
            action = -1;
        }

        private long[] state() {
            if (action < 0) {
                throw new TraceNotRepeated("the model's successors are not deterministic");
            }
            return state;
        }

        private void offer(int byAction, long[] words) {
            boolean isWanted = toSkip == 0;
            toSkip--;
            if (isWanted) {
                action = byAction;
                state = words;
            }
        }

        @Override
        public void successor(int byAction, long key) {
            offer(byAction, new long[] {key});
        }

        @Override
        public void successor(int byAction, long hi, long lo, long[] words, int from, int length) {
            // hi and lo are the halves of the state's key. A key of one word is in lo.
            offer(byAction, payloadWords == 0 ? new long[] {lo} : Arrays.copyOfRange(words, from, from + length));
        }

        @Override
        public void selfLoop(int byAction) {
            toSkip--;
        }

        @Override
        public void violatingTransition(int byAction, String broken) {
            if (toSkip == 0) {
                brokenProperty = broken;
            }
            offer(byAction, new long[0]);
        }

        @Override
        public void stateStalls(String reason) {
            brokenProgressProperty = reason;
        }

        @Override
        public void count(int counter) {
            // The search has already updated the coverage counters for these steps.
        }
    }
}
