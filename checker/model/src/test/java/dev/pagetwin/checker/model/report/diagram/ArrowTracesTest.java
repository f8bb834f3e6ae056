package dev.pagetwin.checker.model.report.diagram;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.report.html.PassingRun;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps the recorded arrows current. */
class ArrowTracesTest {
    private static final String STALE = "the arrows are stale; run checker/pagetwin spec --search";
    private static final ArrowTraces RECORDED = ArrowTraces.readRecorded();

    @Test
    void eachTraceEndsWithItsArrow() {
        for (ArrowTrace trace : RECORDED.all()) {
            PassingRun run = PassingRun.of(trace.preset(), trace.steps());
            int last = trace.steps().size();
            assertThat(run.steps())
                    .as(STALE)
                    .noneMatch(step -> step.result().text().startsWith("rejected"));
            assertThat(Projection.of(run.recording(), last - 1).arrowsTo(Projection.of(run.recording(), last)))
                    .as(STALE)
                    .contains(trace.arrow());
        }
    }

    @Test
    void eachStateIsEnteredAndLeft() {
        assertThat(RECORDED.all()).extracting(trace -> trace.arrow().from()).contains(DiagramState.values());
        assertThat(RECORDED.all()).extracting(trace -> trace.arrow().to()).contains(DiagramState.values());
    }

    @Test
    @Tag("slow")
    void aShortSearchFindsNothingNewOrShorter() {
        assertThat(ArrowTraces.search(300, Progress.NONE).all())
                .isNotEmpty()
                .allSatisfy(found -> assertThat(RECORDED.tracesOf(found.arrow()))
                        .as(STALE)
                        .anyMatch(known -> known.operation() == found.operation()
                                && ArrowTraces.PREFERRED.compare(known, found) <= 0));
    }

    @Test
    @Tag("nightly")
    void theWholeSearchFindsTheRecordedTraces() {
        assertThat(RECORDED.text())
                .as(STALE)
                .isEqualTo(ArrowTraces.search(ArrowTraces.STATES_PER_PRESET, Progress.NONE)
                        .text());
    }
}
