package dev.pagetwin.checker.model.search.pair;

import dev.pagetwin.checker.model.engine.Fingerprint;
import dev.pagetwin.checker.model.engine.Sink;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.HiddenState;
import dev.pagetwin.checker.model.twin.StepChecker;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.Arrays;

/**
 * Expands combined states of the specification and an implementation. A state encodes its depth (if limited), the
 * specification state and the implementation's snapshot.
 *
 * <p>Both sides agree in every loaded state, so comparing after each step suffices. Operations that the specification
 * rejects run on the implementation as one batch, followed by a single check that nothing changed.
 */
final class PairExpander extends MachineExpander {
    private final Kernel kernel;
    private final StepChecker judge;
    private final Snapshot boot;
    private final int[] possible;
    private final int recordWords;
    private long[] words = new long[64];
    private Snapshot snapshot;

    /** Whether the kernel may have left the loaded state. */
    private boolean moved;

    /** Whether every step so far was an observation or left the loaded state unchanged. */
    private boolean stuck;

    PairExpander(Question question, ActionTable moves, Design design, CheckedStateCache judged) {
        super(question, moves, judged);
        Bounds bounds = question.preset().bounds();
        this.kernel = design.boot(bounds);
        this.judge = new StepChecker(kernel, bounds);
        this.boot = kernel.snapshot();
        this.possible = new int[moves.size()];
        this.recordWords = 1 + (bounds.granules() + 15) / 16;
        this.snapshot = boot;
    }

    @Override
    public void initial(Sink sink) {
        depth = -1;
        kernel.restore(boot);
        next(0, Machine.boot(question.preset().bounds()), boot, sink);
    }

    @Override
    public void load(long[] from, int start, int length) {
        super.load(from, start, length);
        int used = loadedWords();
        snapshot = boot.unpacked(from, start + used, length - used);
        kernel.restore(snapshot);
    }

    @Override
    public void expand(Sink sink) {
        coverageCounts.count(machine, sink);
        if (!kernel.isAt(snapshot)) {
            throw new IllegalStateException("the design does not restore its own snapshot");
        }
        if (depth == question.depth()) {
            sink.count(CoverageCounters.CUT);
            return;
        }
        int count = rejections(sink);
        moved = false;
        stuck = true;
        for (int i = 0; i < count; i++) {
            step(possible[i], sink);
        }
        if (stuck) {
            sink.count(CoverageCounters.STUCK);
        }
    }

    /** Checks all operations that the specification rejects; returns the number of enabled ones. */
    private int rejections(Sink sink) {
        int count = 0;
        for (int i = 0; i < moves.size(); i++) {
            Rejection no = moves.op(i).guard(machine);
            if (no == null) {
                possible[count++] = i;
            } else {
                sink.count(CoverageCounters.rejection(moves.kind(i), no));
                if (!judge.isRejected(moves.get(i), no)) {
                    disagree(i, sink);
                }
            }
        }
        if (!kernel.isAt(snapshot)) {
            blame(count, sink);
        }
        return count;
    }

    /** Finds the rejected operations that changed the implementation's state. */
    private void blame(int count, Sink sink) {
        for (int i = 0, at = 0; i < moves.size(); i++) {
            if (at < count && possible[at] == i) {
                at++;
                continue;
            }
            kernel.restore(snapshot);
            Rejection no = moves.op(i).guard(machine);
            if (no != null && (!judge.isRejected(moves.get(i), no) || !kernel.isAt(snapshot))) {
                disagree(i, sink);
            }
        }
        kernel.restore(snapshot);
    }

    /** Takes a step that the specification allows. */
    private void step(int action, Sink sink) {
        if (moved) {
            kernel.restore(snapshot);
        }
        moved = true;
        Outcome spec = moves.op(action).step(machine);
        long before = judge.oracle().monitored();
        boolean answered = judge.resultMatches(moves.get(action), machine, spec);
        if (judge.oracle().monitored() > before) {
            monitors(sink);
        }
        if (!answered || !arrives(action, spec.machine(), sink)) {
            stuck = false;
            disagree(action, sink);
        }
    }

    /** Emits the step's resulting state; returns false if the two sides differ. */
    private boolean arrives(int action, Machine spec, Sink sink) {
        Machine next = judge.adopted(spec);
        Snapshot after = kernel.snapshot(snapshot);
        if ((next != spec && !judge.isConsistent(spec)) || !next(action, next, after, sink)) {
            return false;
        }
        moved = after != snapshot;
        stuck = stuck && (moves.looks(action) || (!moved && next.equals(machine)));
        return true;
    }

    private void monitors(Sink sink) {
        for (int i = 0; i < Monitors.ALL.size(); i++) {
            if (judge.oracle().isMet(i)) {
                sink.count(CoverageCounters.monitor(i));
            }
        }
    }

    /** Diagnoses a diverging step, and reports it if it matches the filter. */
    private void disagree(int action, Sink sink) {
        kernel.restore(snapshot);
        Outcome spec = moves.op(action).apply(machine);
        Divergence divergence = judge.step(moves.op(action), machine, spec, depth + 1, Compare.STATE);
        if (divergence == null) {
            throw new IllegalStateException("cannot reproduce the divergence of " + moves.op(action));
        }
        if (question.wanted().test(divergence)) {
            sink.broken(action, divergence.failure().verdict());
        } else {
            sink.count(CoverageCounters.UNWANTED);
        }
        kernel.restore(snapshot);
    }

    /** Emits a state; returns false if the two sides differ. */
    private boolean next(int action, Machine after, Snapshot state, Sink sink) {
        int length = encode(after, state);
        if (length < 0) {
            return false;
        }
        print.of(words, head, length - head);
        boolean known = judged.has(print);
        // A mismatch at boot is reported by the first step.
        if (depth >= 0 && !(known ? judge.isCounted() : judge.isConsistent(after))) {
            return false;
        }
        if (!known) {
            if (canon != null) {
                Bits code = canon.code(bits.array(), head, bits.words() - head, hiddenState(state));
                key.of(code.array(), 0, code.words());
            }
            Fingerprint its = canon == null ? print : key;
            judged.add(print, its.hi(), its.lo());
        }
        sink.next(action, judged.hi(), judged.lo(), words, 0, length);
        return true;
    }

    /** Encodes the state; returns its length in words, or -1 if an implementation counter overflows the encoding. */
    private int encode(Machine after, Snapshot state) {
        encode(after);
        int own = bits.words();
        int length = own + state.packedWords();
        if (words.length < length) {
            words = Arrays.copyOf(words, 2 * length);
        }
        System.arraycopy(bits.array(), 0, words, 0, own);
        try {
            state.pack(words, own);
        } catch (ArithmeticException e) {
            return -1;
        }
        return length;
    }

    /**
     * The implementation state that the specification lacks. Fails if the design holds more than {@link HiddenState}
     * covers.
     */
    private HiddenState hiddenState(Snapshot state) {
        HiddenState hiddenState = judge.hiddenState();
        int design = state.packedWords() - boot.packedWords();
        if (design != recordWords * hiddenState.savedTagsCount()) {
            throw new IllegalStateException(
                    "the design keeps more than one set of saved tags per swap slot: switch symmetry off");
        }
        return hiddenState;
    }
}
