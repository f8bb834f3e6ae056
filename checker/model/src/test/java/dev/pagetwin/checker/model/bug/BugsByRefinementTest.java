package dev.pagetwin.checker.model.bug;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The freedom that refinement gives a design hides no seeded bug. */
@Tag("slow")
class BugsByRefinementTest {
    static List<SeededBug> bugs() {
        return SeededBugs.ALL;
    }

    @ParameterizedTest
    @MethodSource("bugs")
    void breaksAPromise(SeededBug bug) throws IOException, CexException {
        Counterexample cex = Counterexamples.load(bug.file());
        List<Op> ops = cex.allSteps().stream().map(Counterexample.Step::op).toList();
        Divergence recorded =
                Run.of(cex.bounds(), bug.design(), Compare.REFINEMENT, ops).divergence();
        // A file may end at the first difference, before any harm is done.
        assertThat((recorded != null ? recorded : search(bug)).broken()).isNotEmpty();
    }

    private static Divergence search(SeededBug bug) {
        RunSchedule schedule =
                new RunSchedule(bug.design(), Compare.REFINEMENT, Presets.forRandomTests(), SeededBugRun.committed());
        RandomSearch.FailingRun found = new RandomSearch(schedule, BatchWorkers.threads(1))
                .run(1, Limit.ofSteps(schedule.defaultSteps()), Progress.NONE);
        assertThat(found).as(bug.id()).isNotNull();
        return found.divergence();
    }
}
