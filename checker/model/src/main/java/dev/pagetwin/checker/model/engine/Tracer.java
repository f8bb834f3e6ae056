package dev.pagetwin.checker.model.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Rebuilds a trace: follows parent links back to an initial state, then replays forward, expanding one state per level.
 */
final class Tracer {
    private final Model model;
    private final Origins origins;

    Tracer(Model model, Origins origins) {
        this.model = model;
        this.origins = origins;
    }

    /** The first violation that expanding this level has found, with a shortest trace; null if there is none. */
    SearchResult.@Nullable Violation violation(Violations found, int level) {
        boolean inState = Violations.isSome(found.state());
        if (!inState && !Violations.isSome(found.step())) {
            return null;
        }
        Deque<Integer> ordinals = ordinals(level, inState ? found.state() : found.step());
        if (!inState) {
            ordinals.addLast(found.ordinal());
        }
        Expander expander = model.expander();
        Picker picker = new Picker(model.payloadWords());
        picker.want(ordinals.removeFirst());
        expander.initial(picker);
        long[] initial = picker.state();
        List<ShortestTrace.Step> steps = new ArrayList<>();
        for (int ordinal : ordinals) {
            expander.load(picker.state(), 0, picker.state().length);
            picker.want(ordinal);
            expander.expand(picker);
            steps.add(new ShortestTrace.Step(picker.action, ordinal, picker.state()));
        }
        if (inState) {
            expander.load(picker.state(), 0, picker.state().length);
        }
        String property = inState ? expander.violation() : picker.property;
        if (property == null) {
            throw new IllegalStateException("the model's property check is not deterministic");
        }
        return new SearchResult.Violation(property, new ShortestTrace(initial, steps));
    }

    private Deque<Integer> ordinals(int depth, long state) {
        Deque<Integer> ordinals = new ArrayDeque<>();
        long position = state;
        for (int level = depth; level >= 0; level--) {
            Origins.Origin origin = origins.of(level, position);
            ordinals.addFirst(origin.ordinal());
            position = origin.parent();
        }
        return ordinals;
    }

    /** Keeps one of the successors. */
    private static final class Picker implements Sink {
        private final int payloadWords;
        private int wanted;
        private int action;
        private long[] state = {};
        private @Nullable String property;

        private Picker(int payloadWords) {
            this.payloadWords = payloadWords;
        }

        private void want(int ordinal) {
            wanted = ordinal;
            action = -1;
        }

        private long[] state() {
            if (action < 0) {
                throw new IllegalStateException("the model's successors are not deterministic");
            }
            return state;
        }

        private void take(int byAction, long[] words) {
            if (wanted-- == 0) {
                action = byAction;
                state = words;
            }
        }

        @Override
        public void next(int byAction, long key) {
            take(byAction, new long[] {key});
        }

        @Override
        public void next(int byAction, long hi, long lo, long[] words, int from, int length) {
            take(byAction, payloadWords == 0 ? new long[] {lo} : Arrays.copyOfRange(words, from, from + length));
        }

        @Override
        public void stays(int byAction) {
            wanted--;
        }

        @Override
        public void broken(int byAction, String broken) {
            property = wanted == 0 ? broken : property;
            take(byAction, new long[0]);
        }

        @Override
        public void count(int counter) {
            // The search has counted already.
        }
    }
}
