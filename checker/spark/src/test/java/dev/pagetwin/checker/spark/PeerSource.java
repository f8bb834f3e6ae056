package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.ModelSource;
import dev.pagetwin.checker.model.explore.engine.peers.MteBounds;
import dev.pagetwin.checker.model.explore.engine.peers.MteSwap;

/** A serialisable factory for the model shared with TLC and SPIN. */
record PeerSource(String bounds, int bug, MteSwap.Symmetry symmetry) implements ModelSource {
    private static final long serialVersionUID = 1L;

    @Override
    public Model model() {
        return new MteSwap(MteBounds.parse(bounds), bug, symmetry);
    }
}
