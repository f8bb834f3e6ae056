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

/**
 * The base of all expanders in this package. An expander loads one encoded state from the search engine, and emits its
 * successors. This class holds the specification's part of that state, a {@link Machine}, and encodes and decodes it.
 * If the search has a depth limit, the encoding begins with one word for the depth.
 *
 * <p>The engine knows only <em>actions</em>, the numbers of the {@link ActionTable}. One action may be taken several
 * times in a state: undisturbed, with a racing access of another CPU, or with another allocation failing. Such a
 * version of an action's operation is called a <em>variant</em>.
 */
abstract class MachineExpander implements Expander {
    final Question question;
    final ActionTable actionTable;

    /** Null if symmetry reduction is off. */
    final @Nullable Canonicalizer canonicalizer;

    final CheckedStateCache checkedStates;
    /** Saves most progress checks, by finding a step that brings the loaded state closer to finishing its work. */
    final Descent descent;

    final CoverageCounters coverage;

    /** The key of a successor: the hash of its canonical encoding, which equivalent states share. */
    final Fingerprint key = new Fingerprint();

    /** The hash of a successor's encoding as it is, before symmetry reduction. */
    final Fingerprint fingerprint = new Fingerprint();

    /** The output of {@link #encode}. */
    final AnnotatedBits bits = new AnnotatedBits();

    /** The number of words that hold the depth: 0 or 1. */
    final int depthWords;

    /** The loaded state. */
    Machine machine;

    /** The loaded state's depth, if the search has a depth limit. */
    int depth;

    /** The variant that is being taken, or null while the action's operation is taken unchanged. */
    @Nullable
    Op variant;

    private final MachineEncoder encoder;
    private final MachineDecoder decoder;

    MachineExpander(Question question, ActionTable actionTable, CheckedStateCache checkedStates) {
        Bounds bounds = question.preset().bounds();
        this.question = question;
        this.actionTable = actionTable;
        this.coverage = new CoverageCounters(question.preset());
        this.checkedStates = checkedStates;
        this.descent = new Descent(actionTable);
        this.depthWords = question.depth() == Question.ANY ? 0 : 1;
        this.encoder = new MachineEncoder(bounds, bits);
        this.decoder = new MachineDecoder(bounds);
        this.canonicalizer = question.symmetry() ? new Canonicalizer(bounds, bits) : null;
        this.machine = Machine.boot(bounds);
    }

    @Override
    public void load(long[] words, int from, int length) {
        depth = depthWords == 0 ? 0 : (int) words[from];
        machine = decoder.get(words, from + depthWords, length - depthWords);
    }

    /** The number of words that {@link #load} has decoded. */
    final int loadedWords() {
        return depthWords + decoder.wordsRead();
    }

    @Override
    public @Nullable String violation() {
        List<String> broken = coverage.judge(machine);
        return broken.isEmpty() ? null : "breaks " + String.join(", ", broken);
    }

    /** The operation that is being taken for an action: the current variant, or else the action's own. */
    final Op currentStep(int action) {
        Op taken = variant;
        return taken == null ? actionTable.op(action) : taken;
    }

    /**
     * The action's operation if it saves tags with an injected allocation failure; otherwise null. The expanders take
     * such an action again as variants, in which a later allocation is the first to fail.
     */
    final @Nullable SavesTags failingSave(int action) {
        if (actionTable.op(action) instanceof SavesTags save && save.tagalloc().injects()) {
            return save;
        }
        return null;
    }

    /**
     * Checks whether the loaded state can make progress. Returns null if it can, or else a description of how it is
     * stuck.
     */
    abstract @Nullable Stall stall();

    /** Checks that the loaded state can make progress (is not deadlocked), and reports the result to the sink. */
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
        if (depthWords == 1) {
            bits.put(depth + 1, Bits.WORD);
        }
        encoder.put(after);
    }

    /** Emits a successor in a search without an implementation. */
    final void emitSpecification(int action, Machine after, Sink sink) {
        encode(after);
        long[] words = bits.array();
        int length = bits.words();
        fingerprint.of(words, depthWords, length - depthWords);
        if (canonicalizer == null) {
            sink.next(action, fingerprint.hi(), fingerprint.lo(), words, 0, length);
            return;
        }
        if (!checkedStates.has(fingerprint)) {
            Bits code = canonicalizer.code(/* hidden= */ null);
            key.of(code.array(), 0, code.words());
            checkedStates.add(fingerprint, key.hi(), key.lo());
        }
        // hi() and lo() are the two halves of the key that the cache has just found or added.
        sink.next(action, checkedStates.hi(), checkedStates.lo(), words, 0, length);
    }
}
