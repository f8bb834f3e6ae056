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
 * The base of all expanders in this package. An expander loads one encoded state from the search engine, and emits its
 * successors. This class has what they all share: it decodes the specification's part of the state, checks its
 * invariants and its progress, and emits successors that have no other part.
 */
abstract class MachineExpander implements Expander {
    /** The action with which the initial state is emitted. The engine ignores it. */
    static final int ACTION_OF_INITIAL_STATE = 0;

    final ExplorationSettings settings;
    final ActionTable actionTable;
    final LoadedState loaded;
    final SuccessorEncoder encoder;
    final CheckedStateCache checkedStates;
    final InvariantCoverage coverage;

    /** Saves most calls of {@link #checkProgress}, by finding a step that leaves less work to do. */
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

    /** Describes why the loaded state cannot finish its calls and free its memory; null if it can. */
    abstract @Nullable Stall stall();

    /** Checks that the loaded state can make progress (is not deadlocked), and reports the result to the sink. */
    final void checkProgress(Sink sink) {
        sink.count(CoverageCounters.PROGRESS_SEARCHED);
        Stall stall = stall();
        if (stall == null) {
            return;
        }
        if (!stall.isProven()) {
            sink.count(CoverageCounters.PROGRESS_UNDECIDED);
        } else if (settings.wantedFailures().test(stall.toDivergence(loaded.depth()))) {
            sink.stateStalls(stall.text());
        } else {
            sink.count(CoverageCounters.IGNORED_FAILURES);
        }
    }

    /** Emits a successor in a search without an implementation. */
    final void emitSpecification(int action, Machine after, Sink sink) {
        Bits encoding = encoder.encode(after);
        long[] words = encoding.array();
        int length = encoding.words();
        Fingerprint fingerprint = encoder.fingerprintOf(words, length);
        Canonicalizer canonicalizer = encoder.canonicalizer();
        if (canonicalizer == null) {
            sink.successor(action, fingerprint.hi(), fingerprint.lo(), words, 0, length);
            return;
        }
        if (!checkedStates.lookUp(fingerprint)) {
            Fingerprint key = encoder.keyOf(canonicalizer.canonicalEncoding(/* hidden= */ null));
            checkedStates.add(fingerprint, key.hi(), key.lo());
        }
        sink.successor(action, checkedStates.keyHi(), checkedStates.keyLo(), words, 0, length);
    }
}
