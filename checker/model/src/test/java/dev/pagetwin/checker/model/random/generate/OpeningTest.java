package dev.pagetwin.checker.model.random.generate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.spec.op.Op;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OpeningTest {
    @ParameterizedTest
    @ValueSource(ints = {2, 4, 16})
    void eachStepOfAMovedFolioIsPossible(int contPtes) throws NotApplicable {
        for (Opening opening : Opening.machinesWithBlock(contPtes).stream()
                .flatMap(bounds -> Opening.movedFolios(bounds).stream())
                .toList()) {
            LiveRun run = LiveRun.boot(opening.preset().bounds(), Reference.MTE, Compare.STATE);
            for (Op op : opening.ops()) {
                assertThat(run.take(op)).as("%s of %s", op, opening).isTrue();
            }
        }
    }

    @Test
    void movedFoliosShowAFoldOfUnalignedFrames() throws NotApplicable {
        Design design = SeededBugs.named("fold-ignores-pfn-alignment").design();
        int failures = 0;
        for (MovedFolios moves : MovedFolios.all(design)) {
            LiveRun run = LiveRun.boot(moves.preset().bounds(), design, Compare.STATE);
            moves.run(run);
            failures += run.divergence() == null ? 0 : 1;
        }
        assertThat(failures).as("one folio larger than each size of block").isGreaterThanOrEqualTo(3);
    }
}
