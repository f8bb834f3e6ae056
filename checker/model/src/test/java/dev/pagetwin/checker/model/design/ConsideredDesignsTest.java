package dev.pagetwin.checker.model.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the alternatives discussed for the 2020 MTE series; {@link ConsideredDesignsLargeTest} uses larger presets. */
@Tag("slow")
class ConsideredDesignsTest {
    @ParameterizedTest
    @ValueSource(strings = "swap+mprotect+migration")
    void tagsMayGoBackToThePageInTheSwapCacheIfTheyAreSavedAgain(String preset) throws IOException {
        check(preset);
    }

    /**
     * The fault reads a large folio whose slots belong to other addresses, and drops it again. Only its second page has
     * tags.
     */
    @Test
    void aLargeFolioThatAFaultDropsHasItsTagsSavedAgain() throws CexException {
        Counterexample dropped = Counterexamples.parse("dropped.cex", """
                cex 2
                id       dropped
                title    A fault drops a large folio from the swap cache
                design   mte-cached-unhooked
                bug      none
                bounds   bulk-mix mms=1 vas=6 pages=6 slots=8 granules=1 tags=16 data=16 order=1
                profile  save=writeback slotcache=on device=async
                compare  refinement
                verdict  diverges
                breaks   NoLostTags
                minimal  8 of 45 steps, no step can be dropped
                source   seed 0
                ---
                # The slots of v1 and v2 are in reverse order.
                1   mmap                   mm=A va=v0 len=3 prot=rw mte=yes    = ok
                2   bulk.populate          mm=A va=v1 len=2 page=p0 data=0     = ok
                3   bulk.set-tags          mm=A va=v1 len=1 objects=1 tag=1    = ok
                4   bulk.swap-out          mm=A va=v2 len=1 slot=s0            = ok
                5   bulk.swap-out          mm=A va=v1 len=1 slot=s0            = ok
                6   swap-in.lookup         mm=A va=v1                          = ok
                7   large-swap-in.read     mm=A page=p0 order=1 bypass=no      = ok
                8   large-swap-in.map      mm=A                                = failed EAGAIN
                ---
                diverge  step 8
                  slot s1 / content / tags   spec 1   impl 0
                ---
                """);
        assertThat(Run.of(dropped.bounds(), Mte2020Design.CACHED, Compare.REFINEMENT, dropped.ops())
                        .divergence())
                .isNull();
        assertThat(Run.of(dropped.bounds(), Mte2020Design.CACHED_UNHOOKED, Compare.REFINEMENT, dropped.ops())
                        .divergence())
                .isNotNull();
    }

    static void check(String preset) throws IOException {
        ExplorationSettings question = ExplorationSettings.wholePreset(
                Objects.requireNonNull(Presets.named(preset)), Mte2020Design.CACHED, /* symmetry= */ false);
        ExplorationResult explored = Exploration.run(question, Options.defaults());
        assertThat(explored.failingSteps()).isNull();
        assertThat(explored.isExhausted()).isTrue();
    }
}
