package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs the steps of a workload on the specification and an implementation in lockstep, and samples after each step how
 * the tag storage is used. A difference between the two ends the run with a {@link DivergedException}.
 */
final class PolicyTwin {
    private final Twin twin;
    private final Usage usage;
    private long steps;

    /** Creates the specification and the implementation in their initial states. */
    public PolicyTwin(Bounds bounds, Design design) {
        twin = new Twin(bounds, design, Compare.STATE, Observer.NONE);
        usage = new Usage(bounds);
    }

    /** Ends a run in which the implementation diverged from the specification. */
    public static final class DivergedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final transient Divergence divergence;
        private final transient Op op;

        DivergedException(Divergence divergence, Op op) {
            super(divergence.summary());
            this.divergence = divergence;
            this.op = op;
        }

        /** The mismatch. */
        public Divergence divergence() {
            return divergence;
        }

        /** The diverging operation. */
        public Op op() {
            return op;
        }
    }

    /** The specification's state. */
    public Machine machine() {
        return twin.machine();
    }

    /** Steps so far. */
    public long steps() {
        return steps;
    }

    /** How tag storage was used so far. */
    public Usage usage() {
        return usage;
    }

    /**
     * Applies an operation to specification and implementation.
     *
     * @throws DivergedException if they disagree
     */
    public Result step(Op op) {
        steps++;
        Divergence divergence = twin.step(op);
        if (divergence != null) {
            throw new DivergedException(divergence, op);
        }
        usage.sample(twin.machine());
        return twin.result();
    }

    /**
     * Takes a step that has to succeed.
     *
     * @throws IllegalStateException if the step is rejected or fails
     * @throws DivergedException if specification and implementation disagree
     */
    public void must(Op op) {
        Result result = step(op);
        if (!(result instanceof Result.Ok)) {
            throw new IllegalStateException(op + " is " + result.text());
        }
    }

    /**
     * Usage of tag storage frames, sampled after each step. An allocated frame holds data. A frame that is not
     * allocated belongs to a block, which stores the tags of certain data pages. The frame holds tags if one of those
     * pages is tagged or has reserved the block. Otherwise the frame is <em>idle</em>.
     */
    public static final class Usage {
        /** The data pages whose tags each block holds. A block is named by its first frame. */
        private final Map<Pfn, List<Pfn>> dataPagesByBlock = new LinkedHashMap<>();

        private final List<Pfn> storageFrames;
        // One sample is one frame after one step. A kept frame is idle, but not available for data.
        private long samples;
        private long dataSamples;
        private long tagSamples;
        private long keptSamples;

        Usage(Bounds bounds) {
            Machine boot = Machine.boot(bounds);
            // blockAround() is null for a frame outside tag storage.
            storageFrames = bounds.pfns().stream()
                    .filter(frame -> boot.blockAround(frame) != null)
                    .toList();
            for (Pfn page : bounds.pfns()) {
                boolean canBeTagged = boot.region(page) != null;
                if (canBeTagged) {
                    dataPagesByBlock
                            .computeIfAbsent(boot.block(page), block -> new ArrayList<>())
                            .add(page);
                }
            }
        }

        private void sample(Machine m) {
            Map<Pfn, Boolean> holdsTagsByBlock = new LinkedHashMap<>();
            for (Pfn frame : storageFrames) {
                samples++;
                Pfn block = m.blockAround(frame);
                if (block == null) {
                    throw new IllegalStateException(frame + " is not tag storage");
                }
                if (!m.free(frame)) {
                    dataSamples++;
                } else if (holdsTagsByBlock.computeIfAbsent(block, key -> holdsTags(m, key))) {
                    tagSamples++;
                } else if (m.unavailableForData(frame)) {
                    keptSamples++;
                }
            }
        }

        private boolean holdsTags(Machine m, Pfn block) {
            return dataPagesByBlock.getOrDefault(block, List.of()).stream()
                    .anyMatch(page -> m.page(page).reserved() || (m.page(page).tagged() && m.hasStorage(page)));
        }

        /** The average fraction of tag storage that held data. */
        public double data() {
            return share(dataSamples);
        }

        /** The average fraction of tag storage that held neither tags nor data. */
        public double idle() {
            return share(samples - dataSamples - tagSamples);
        }

        /** The average fraction of tag storage that was idle and unavailable for data. */
        public double kept() {
            return share(keptSamples);
        }

        private double share(long part) {
            return samples == 0 ? 0 : (double) part / samples;
        }
    }
}
