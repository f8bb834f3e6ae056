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
    private static final int STEPS_OF_CLEANUP = 2;

    /** Above this size of block, a step costs so much that only the largest folio is moved. */
    private static final int SMALL_BLOCK = 16;

    /** Each size of block that a run has, since code may mistake a smaller alignment for that of its block. */
    static List<MovedFolios> all(Design design) {
        Stream<Integer> ofStressRuns =
                StressSize.ofLap(0).stream().map(size -> size.preset().bounds().cont());
        return Stream.concat(Opening.TINY_BLOCKS.stream(), ofStressRuns)
                .filter(contPtes -> contPtes > 1)
                .distinct()
                .sorted()
                .flatMap(contPtes -> Opening.machinesWithBlock(contPtes).stream())
                .filter(bounds -> bounds.cont() <= SMALL_BLOCK || 1 << bounds.order() > bounds.cont())
                .filter(bounds -> design.skipReason(bounds) == null)
                .map(Opening::movedFolios)
                .map(cases -> new MovedFolios(
                        DesignPresets.withProfileOfDesign(cases.getFirst().preset(), design), cases))
                .toList();
    }

    @Override
    public int expectedSteps() {
        return openings.stream()
                .mapToInt(opening -> opening.ops().size() + STEPS_OF_CLEANUP)
                .sum();
    }

    @Override
    public void run(LiveRun run) {
        Cleanup cleanup = Cleanup.withoutRandomChoices(run);
        boolean isSmall = preset.bounds().cont() <= SMALL_BLOCK;
        for (Opening opening : openings) {
            // The monitors see a malformed block in any step.
            if (!isSmall) {
                run.compareEvery(NEVER);
            }
            opening.ops().forEach(run::takeIfEnabled);
            run.checkStateIfSkipped();
            cleanup.appendWithSurvivor(MmId.of(0));
            if (!cleanup.isReadyForNextCase()) {
                return;
            }
        }
    }
}
