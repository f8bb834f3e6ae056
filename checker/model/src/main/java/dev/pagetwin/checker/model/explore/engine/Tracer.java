package dev.pagetwin.checker.model.explore.engine;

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
    private final Expander expander;
    private final Picker picker;
    private final Origins origins;

    Tracer(Model model, Origins origins) {
        this.expander = model.expander();
        this.picker = new Picker(model.payloadWords());
        this.origins = origins;
    }

    /** The first violation that expanding this level has found, with a shortest trace. */
    SearchResult.Violation violation(Violations found, int level) {
        boolean inState = Violations.isSome(found.state());

        Deque<Integer> ordinals = ordinals(level, inState ? found.state() : found.step());
        if (!inState) {
            ordinals.addLast(found.ordinal());
        }
        ShortestTrace trace = replay(ordinals);
        if (inState) {
            loadPicked();
        }
        return violation(inState ? expander.violation() : picker.property, trace, /* ofProgress= */ false);
    }

    /** The violation of progress by the state at this position of a level. */
    SearchResult.Violation stall(int level, long position) {
        ShortestTrace trace = replay(ordinals(level, position));
        loadPicked();
        expander.expand(picker);
        return violation(picker.stall, trace, /* ofProgress= */ true);
    }

    private static SearchResult.Violation violation(
            @Nullable String property, ShortestTrace trace, boolean ofProgress) {
        if (property == null) {
            throw new TraceNotRepeated("the model's property check is not deterministic");
        }
        return new SearchResult.Violation(property, trace, ofProgress);
    }

    private ShortestTrace replay(Deque<Integer> ordinals) {
        picker.want(ordinals.removeFirst());
        expander.initial(picker);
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

    private void loadPicked() {
        if (picker.property != null) {
            throw new TraceNotRepeated("the model's steps are not deterministic");
        }
        expander.load(picker.state(), 0, picker.state().length);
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
        private @Nullable String stall;

        private Picker(int payloadWords) {
            this.payloadWords = payloadWords;
        }

        private void want(int ordinal) {
            wanted = ordinal;
            action = -1;
        }

        private long[] state() {
            if (action < 0) {
                throw new TraceNotRepeated("the model's successors are not deterministic");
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
            if (wanted == 0) {
                property = broken;
            }
            take(byAction, new long[0]);
        }

        @Override
        public void stalls(String reason) {
            stall = reason;
        }

        @Override
        public void count(int counter) {
            // The search has counted already.
        }
    }
}
