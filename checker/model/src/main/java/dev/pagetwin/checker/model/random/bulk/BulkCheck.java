package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.impl.bulk.Bulk;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A random test of {@link Bulk} and the tag slab against the specification, with the designs {@code mte},
 * {@code mte-slab} and {@code mte-compressed}. Unless the test is stopped, its result depends only on the seed.
 *
 * @param coverage what was tested
 * @param failure the first failure, shrunk; or null
 * @param stopped whether the test was stopped before it had a verdict
 */
public record BulkCheck(BulkCoverage coverage, @Nullable BulkFailure failure, boolean stopped) {
    /** Runs the test on the calling thread. Progress is counted in calls. */
    public static BulkCheck run(long seed, Stop stop, Progress progress) {
        List<BulkChain> chains = BulkChains.generate(seed);
        long totalCalls =
                chains.stream().mapToLong(chain -> chain.calls().size()).sum();
        BulkCoverage coverage = new BulkCoverage();
        for (BulkChain chain : chains) {
            if (stop.requested()) {
                return new BulkCheck(coverage, null, /* stopped= */ true);
            }
            Divergence divergence = chain.run(coverage);
            if (divergence != null) {
                return new BulkCheck(
                        coverage, new BulkShrinker(chain, divergence, stop).shrink(), /* stopped= */ false);
            }
            progress.at("bulk calls", coverage.calls(), totalCalls);
        }
        return new BulkCheck(coverage, null, /* stopped= */ false);
    }
}
