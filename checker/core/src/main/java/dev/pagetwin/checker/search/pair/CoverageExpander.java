package dev.pagetwin.checker.search.pair;

import dev.pagetwin.checker.engine.Expander;
import dev.pagetwin.checker.engine.Sink;
import dev.pagetwin.checker.search.CoveragePoints;
import dev.pagetwin.checker.search.InFlight;
import dev.pagetwin.checker.search.TouchedPages;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import java.util.BitSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Expands specification states and records the first hit of each coverage point: rejections, races and, with one step
 * of lookahead, consecutive operations on the same page.
 */
final class CoverageExpander implements Expander {
    private final SpecExpander spec;
    private final int depth;
    private final ActionTable moves;
    private final TouchedPages touches;
    private final boolean[] met = new boolean[CoveragePoints.ALL];
    private final boolean[] inFlight = new boolean[InFlight.ALL.size()];

    CoverageExpander(SpecExpander spec, Question question, ActionTable moves) {
        this.spec = spec;
        this.depth = question.depth();
        this.moves = moves;
        this.touches = new TouchedPages(question.preset().bounds());
    }

    @Override
    public void initial(Sink sink) {
        spec.initial(sink);
    }

    @Override
    public boolean reads(long[] words, int from, int length) {
        return spec.reads(words, from, length);
    }

    @Override
    public void load(long[] words, int from, int length) {
        spec.load(words, from, length);
    }

    @Override
    public @Nullable String violation() {
        return spec.violation();
    }

    @Override
    public void expand(Sink sink) {
        spec.expand(sink);
        if (spec.depth == depth) {
            return;
        }
        Machine m = spec.machine;
        for (int i = 0; i < inFlight.length; i++) {
            inFlight[i] = InFlight.ALL.get(i).test().test(m);
        }
        for (int i = 0; i < moves.size(); i++) {
            Rejection no = moves.op(i).guard(m);
            if (no != null) {
                meet(CoveragePoints.rejection(moves.kind(i), no), sink);
                continue;
            }
            for (int j = 0; j < inFlight.length; j++) {
                if (inFlight[j]) {
                    meet(CoveragePoints.race(j, moves.kind(i)), sink);
                }
            }
            follow(i, m, sink);
        }
    }

    /** Records the operations that can follow this step on a page that it touches. */
    private void follow(int action, Machine before, Sink sink) {
        Machine after = moves.op(action).step(before).machine();
        BitSet touched = touches.of(moves.op(action), before, after);
        if (touched.isEmpty()) {
            return;
        }
        for (int i = 0; i < moves.size(); i++) {
            int pair = CoveragePoints.pair(moves.kind(action), moves.kind(i));
            if (!met[pair] && moves.op(i).guard(after) == null) {
                Machine next = moves.op(i).step(after).machine();
                if (touches.of(moves.op(i), after, next).intersects(touched)) {
                    meet(pair, sink);
                }
            }
        }
    }

    private void meet(int spot, Sink sink) {
        if (!met[spot]) {
            met[spot] = true;
            sink.count(CoverageCounters.NAMES.size() + spot);
        }
    }
}
