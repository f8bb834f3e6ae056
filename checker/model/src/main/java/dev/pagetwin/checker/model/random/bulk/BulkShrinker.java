package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.twin.Divergence;
import java.util.ArrayList;
import java.util.List;

/** Removes calls from a failing chain and shortens their ranges, while the kind of failure stays the same. */
final class BulkShrinker {
    private final Stop stop;
    private BulkChain chain;
    private Divergence divergence;

    BulkShrinker(BulkChain failing, Divergence divergence, Stop stop) {
        this.stop = stop;
        this.divergence = divergence;
        chain = failing.withCalls(failing.calls().subList(0, divergence.step()));
    }

    BulkFailure shrink() {
        BulkChain before;
        do {
            before = chain;
            // From the end, since a call is often needed only by later ones.
            for (int index = chain.calls().size() - 1; index >= 0; index--) {
                tryReplacing(index, List.of());
            }
            for (int index = chain.calls().size() - 1; index >= 0; index--) {
                simplify(index);
            }
        } while (chain != before);
        List<String> calls = chain.calls().stream().map(BulkCall::toString).toList();
        return new BulkFailure(chain.design().name(), chain.bounds(), calls, divergence);
    }

    private void simplify(int index) {
        for (BulkCall simpler : chain.calls().get(index).simpler().get()) {
            if (tryReplacing(index, List.of(simpler))) {
                simplify(index);
                return;
            }
        }
    }

    /** Keeps the edit if the chain still fails, and returns whether it does. */
    private boolean tryReplacing(int index, List<BulkCall> replacement) {
        if (stop.requested()) {
            return false;
        }
        List<BulkCall> calls = new ArrayList<>(chain.calls());
        calls.remove(index);
        calls.addAll(index, replacement);
        Divergence found = chain.withCalls(calls).run(new BulkCoverage());
        if (found == null || found.failure() != divergence.failure()) {
            return false;
        }
        chain = chain.withCalls(calls.subList(0, found.step()));
        divergence = found;
        return true;
    }
}
