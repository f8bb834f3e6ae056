package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Rebuilds the trace to a violation. The search keeps no states of earlier levels, only a link from each state to its
 * parent, with the state's <em>ordinal</em>: its index among the parent's successors. So the trace is rebuilt in two
 * passes:
 *
 * <ol>
 *   <li>Follow the links back to an initial state, and collect the ordinals.
 *   <li>Replay forward: expand each state again, and pick the successor with the next ordinal.
 * </ol>
 */
final class TraceRebuilder {
    private final Expander expander;
    private final Picker picker;
    private final ParentLookup origins;

    TraceRebuilder(Model model, ParentLookup origins) {
        this.expander = model.expander();
        this.picker = new Picker(model.payloadWords());
        this.origins = origins;
    }

    /** The first violation that expanding this level has found, with a shortest trace. */
    SearchResult.Violation violation(FirstViolations found, int level) {
        if (found.hasBadState()) {
            ShortestTrace trace = replay(ordinalsLeadingTo(level, found.badStatePosition()));
            loadPicked();
            return violation(expander.violation(), trace, /* ofProgress= */ false);
        }
        // A transition violates a property. Trace the way to the state from which it starts, and then take it.
        Deque<Integer> ordinals = ordinalsLeadingTo(level, found.badStepParentPosition());
        ordinals.addLast(found.badStepOrdinal());
        ShortestTrace trace = replay(ordinals);
        return violation(picker.brokenProperty, trace, /* ofProgress= */ false);
    }

    /** Builds the violation, with its trace, for a state that cannot make progress. */
    SearchResult.Violation stall(int level, long position) {
        ShortestTrace trace = replay(ordinalsLeadingTo(level, position));
        loadPicked();
        expander.expand(picker);
        return violation(picker.stall, trace, /* ofProgress= */ true);
    }

    private static SearchResult.Violation violation(
            @Nullable String brokenProperty, ShortestTrace trace, boolean ofProgress) {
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
        if (picker.brokenProperty != null) {
            throw new TraceNotRepeated("the model's steps are not deterministic");
        }
        expander.load(picker.state(), 0, picker.state().length);
    }

    private Deque<Integer> ordinalsLeadingTo(int depth, long state) {
        Deque<Integer> ordinals = new ArrayDeque<>();
        long position = state;
        for (int level = depth; level >= 0; level--) {
            ParentLookup.ParentLink origin = origins.parentOf(level, position);
            ordinals.addFirst(origin.ordinal());
            position = origin.parent();
        }
        return ordinals;
    }

    /** A sink that keeps only the successor with a given ordinal. */
    private static final class Picker implements Sink {
        private final int payloadWords;

        /** How many more transitions to skip before picking one. Negative after the pick. */
        private int toSkip;

        /** The action of the picked transition, or -1 if none was picked yet. */
        private int action;

        private long[] state = {};

        /** The property that the picked transition violates, or null. */
        private @Nullable String brokenProperty;

        /** The progress property that the expanded state violates, or null. */
        private @Nullable String stall;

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
            // In a model without payloads, the one-word key is the whole state.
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
            stall = reason;
        }

        @Override
        public void count(int counter) {
            // The search has counted already.
        }
    }
}
