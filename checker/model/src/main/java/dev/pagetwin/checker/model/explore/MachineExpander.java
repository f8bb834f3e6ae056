package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.encoding.Bits;
import dev.pagetwin.checker.model.explore.encoding.Canonicalizer;
import dev.pagetwin.checker.model.explore.engine.Expander;
import dev.pagetwin.checker.model.explore.engine.Fingerprint;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Stall;
import dev.pagetwin.spec.Machine;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The base of the expanders: decodes the specification's state, and checks its invariants and its progress, which means
 * that its calls can finish and all memory can then be freed.
 */
abstract class MachineExpander implements Expander {
    /** The engine ignores it. */
    static final int ACTION_OF_INITIAL_STATE = 0;

    final ExplorationSettings settings;
    final ActionTable actionTable;
    final LoadedState loaded;
    final SuccessorEncoder encoder;
    final CheckedStateCache checkedStates;
    final InvariantCoverage coverage;

    final ProgressProof progressProof;

    MachineExpander(ExplorationSettings settings, ActionTable actionTable, CheckedStateCache checkedStates) {
        this.settings = settings;
        this.actionTable = actionTable;
        this.coverage = new InvariantCoverage(settings.preset());
        this.checkedStates = checkedStates;
        this.progressProof = new ProgressProof(actionTable);
        this.loaded = new LoadedState(settings, actionTable);
        this.encoder = new SuccessorEncoder(settings, loaded);
    }

    @Override
    public void load(long[] words, int from, int length) {
        loaded.decode(words, from, length);
    }

    @Override
    public @Nullable String violation() {
        List<String> broken = coverage.invariantsBrokenIn(loaded.machine());
        return broken.isEmpty() ? null : "breaks " + String.join(", ", broken);
    }

    /** Null if the loaded state can make progress. */
    abstract @Nullable Stall findStall();

    final void checkProgress(Sink sink) {
        sink.count(CoverageCounters.PROGRESS_SEARCHED);
        Stall stall = findStall();
        if (stall == null) {
            return;
        }
        if (!stall.isProven()) {
            // The search for progress has given up at its limit, so nothing is known about this state.
            sink.count(CoverageCounters.PROGRESS_UNDECIDED);
        } else if (settings.wantedFailures().test(stall.toDivergence(loaded.depth()))) {
            sink.stateStalls(stall.text());
        } else {
            sink.count(CoverageCounters.IGNORED_FAILURES);
        }
    }

    final void emitSpecification(int action, Machine after, Sink sink) {
        Bits encoding = encoder.encode(after);
        long[] words = encoding.array();
        int length = encoding.wordCount();
        Fingerprint fingerprint = encoder.fingerprintOf(words, length);
        Canonicalizer canonicalizer = encoder.canonicalizer();
        if (canonicalizer == null) {
            sink.successor(action, fingerprint.hi(), fingerprint.lo(), words, 0, length);
            return;
        }
        // The canonical key is slow to compute, so it is cached. After lookUp or add, it is the cache's last key.
        if (!checkedStates.lookUp(fingerprint)) {
            Fingerprint key = encoder.keyOf(canonicalizer.canonicalEncoding(/* hidden= */ null));
            checkedStates.add(fingerprint, key.hi(), key.lo());
        }
        sink.successor(action, checkedStates.lastKeyHi(), checkedStates.lastKeyLo(), words, 0, length);
    }
}
