package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.ProgressListener;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.explore.engine.peers.MteSwap.Symmetry;
import dev.pagetwin.checker.model.explore.engine.peers.MteSwapTest;
import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** The counts that TLC and SPIN give for the same model, on Spark. */
class PeersOnSparkTest extends MteSwapTest {
    private static LocalSpark local = new LocalSpark(8);

    @AfterAll
    static void close() throws IOException {
        local.close();
    }

    @Override
    protected SearchResult found(String bounds, int bug, Symmetry symmetry) throws IOException {
        return local.cluster().explore(new PeerSource(bounds, bug, symmetry), ProgressListener.NONE);
    }

    @Test
    void mediumBounds() throws IOException {
        check(found(MEDIUM, 0, Symmetry.NONE), 1_401_218, 20_655_218, 17);
    }

    @Test
    void largeBounds() throws IOException {
        check(found("3,2,3,3,3", 0, Symmetry.NONE), 8_755_526, 143_403_788, 17);
        check(found("3,2,3,3,3", 0, Symmetry.FOLIOS_AND_SLOTS), 300_914, 5_158_199, 17);
    }
}
