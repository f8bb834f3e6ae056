package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import java.util.List;
import java.util.stream.Stream;

/** Takes all of {@link Opening#movedFolios} on one machine. */
record MovedFolios(Preset preset, List<Opening> openings) implements ExhaustiveRun {
    private static final int STEPS_PER_PAGE = 4;

    /** Blocks of 16 are arm64's, and show code that mistakes a smaller alignment for theirs. */
    static List<MovedFolios> all(Design design) {
        return Stream.of(2, 4, 16)
                .flatMap(contPtes -> Opening.machinesWithBlock(contPtes).stream())
                .filter(bounds -> design.skipReason(bounds) == null)
                .map(Opening::movedFolios)
                .map(cases -> new MovedFolios(
                        DesignPresets.withProfileOfDesign(cases.getFirst().preset(), design), cases))
                .toList();
    }

    @Override
    public int expectedSteps() {
        return openings.size() * STEPS_PER_PAGE << preset.bounds().order();
    }

    @Override
    public void run(LiveRun run) {
        Cleanup cleanup = Cleanup.withoutRandomChoices(run);
        for (Opening opening : openings) {
            opening.ops().forEach(run::takeIfEnabled);
            cleanup.appendWithSurvivor(MmId.of(0));
            if (!cleanup.isReadyForNextCase()) {
                return;
            }
        }
    }
}
