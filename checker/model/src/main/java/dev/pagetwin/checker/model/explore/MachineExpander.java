package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Expander;
import dev.pagetwin.checker.model.explore.engine.Fingerprint;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Stall;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The part of an expander that holds the specification's state. It is encoded after its depth, if that is limited. */
abstract class MachineExpander implements Expander {
    final Question question;
    final ActionTable moves;
    final @Nullable Canonicalizer canon;
    final CheckedStateCache judged;
    final Descent descent;
    final CoverageCounters coverageCounts;
    final Fingerprint key = new Fingerprint();
    final Fingerprint print = new Fingerprint();

    /** The output of {@link #encode}. */
    final AnnotatedBits bits = new AnnotatedBits();

    /** The number of words that hold the depth: 0 or 1. */
    final int head;

    /** The loaded state. */
    Machine machine;

    /** The loaded state's depth, if the search has a depth limit. */
    int depth;

    /** The step that is being taken, if it is an action with a race or with other failing allocations; or null. */
    @Nullable
    Op variant;

    private final MachineEncoder encoder;
    private final MachineDecoder decoder;

    MachineExpander(Question question, ActionTable moves, CheckedStateCache judged) {
        Bounds bounds = question.preset().bounds();
        this.question = question;
        this.moves = moves;
        this.coverageCounts = new CoverageCounters(question.preset());
        this.judged = judged;
        this.descent = new Descent(moves);
        this.head = question.depth() == Question.ANY ? 0 : 1;
        this.encoder = new MachineEncoder(bounds, bits);
        this.decoder = new MachineDecoder(bounds);
        this.canon = question.symmetry() ? new Canonicalizer(bounds, bits) : null;
        this.machine = Machine.boot(bounds);
    }

    @Override
    public void load(long[] words, int from, int length) {
        depth = head == 0 ? 0 : (int) words[from];
        machine = decoder.get(words, from + head, length - head);
    }

    /** The number of words that {@link #load} has decoded. */
    final int loadedWords() {
        return head + decoder.wordsRead();
    }

    @Override
    public @Nullable String violation() {
        List<String> broken = coverageCounts.judge(machine);
        return broken.isEmpty() ? null : "breaks " + String.join(", ", broken);
    }

    /** The step that the sink is being told about. */
    final Op currentStep(int action) {
        Op taken = variant;
        return taken == null ? moves.op(action) : taken;
    }

    /**
     * The action as a save in which every allocation fails, or null. Such an action also stands for each nth
     * allocation.
     */
    final @Nullable SavesTags failingSave(int action) {
        return moves.op(action) instanceof SavesTags save && save.tagalloc().injects() ? save : null;
    }

    /** The progress check of the loaded state; null if it passes. */
    abstract @Nullable Stall stall();

    /** Runs the progress check of the loaded state, and reports its result. */
    final void checkProgress(Sink sink) {
        sink.count(CoverageCounters.PROGRESS_SEARCHED);
        Stall stall = stall();
        if (stall == null) {
            return;
        }
        if (!stall.proven()) {
            sink.count(CoverageCounters.PROGRESS_UNDECIDED);
        } else if (question.wanted().test(stall.at(depth))) {
            sink.stalls(stall.text());
        } else {
            sink.count(CoverageCounters.UNWANTED);
        }
    }

    /** Encodes a successor of the loaded state into {@link #bits}. */
    final void encode(Machine after) {
        bits.clear();
        if (head == 1) {
            bits.put(depth + 1, Bits.WORD);
        }
        encoder.put(after);
    }

    /** Emits a successor in a search without an implementation. */
    final void emitSpecification(int action, Machine after, Sink sink) {
        encode(after);
        long[] words = bits.array();
        int length = bits.words();
        print.of(words, head, length - head);
        if (canon == null) {
            sink.next(action, print.hi(), print.lo(), words, 0, length);
            return;
        }
        if (!judged.has(print)) {
            Bits code = canon.code(null);
            key.of(code.array(), 0, code.words());
            judged.add(print, key.hi(), key.lo());
        }
        sink.next(action, judged.hi(), judged.lo(), words, 0, length);
    }
}
