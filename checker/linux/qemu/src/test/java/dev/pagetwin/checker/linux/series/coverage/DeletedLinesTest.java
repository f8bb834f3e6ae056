package dev.pagetwin.checker.linux.series.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A series takes a branch out, whose condition ran on the base and whose body did not. */
@Needs("aarch64-linux-gnu-gcc")
class DeletedLinesTest {
    private static final String SOURCE =
            "volatile int a;\nvoid entry(void)\n{ // hot\na = 1; // hot\n%sa = 2; // hot\n}\n";
    private static final String BEFORE = SOURCE.formatted("if (a) // hot\na = 3; // rare\n");

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void deletedLinesAreMeasuredOnTheBaseEvenBesideAddedLines(int added, @TempDir Path tree) throws IOException {
        String after = SOURCE.formatted("a = 4; // hot\n".repeat(added));
        ToyKernel base = ToyKernel.compile(tree.resolve("base"), Map.of("a.c", BEFORE), "a.c");
        ToyKernel patched = ToyKernel.compile(tree.resolve("patched"), Map.of("a.c", after), "a.c");
        var change = new Series.FileChange(
                "a.c", BEFORE, after, /* onDisk= */ BEFORE, List.of(new Series.Hunk(5, 2, 4 + added, added)));
        Series series = new Series("test", Overlay.NONE, List.of(), List.of(change));
        PatchCoverage forth = patched.coverage(series.changes());
        DeletedLines deleted =
                new DeletedLines(forth, base.coverage(series.reversed().changes()));
        CoverageReport around = forth.measure(patched.ran("hot"));
        CoverageReport report = deleted.mergeInto(around, base.ran("hot"));

        assertThat(report.linesRan()).isEqualTo((1 + added) + " of " + (2 + added) + " changed lines ran");
        assertThat(report.gaps())
                .extracting(Gap::text)
                .containsExactly("deleted a.c:6 in entry(); the last condition that ran is a.c:5: if (a)");
        assertThat(report.whereChangedCodeRan())
                .isEqualTo("a.c:5 in entry(), ".repeat(added) + "deleted a.c:5 in entry()");
        assertThat(report.lcov()).contains("DA:" + (4 + added) + ",0");
        assertThat(deleted.instructionsNotRun(base.ran("hot"))).isEqualTo(base.ran("rare"));
        assertThat(deleted.mergeInto(around, base.ran("hot", "rare")).lines()).allMatch(ChangedLine::ran);
        assertThat(DeletedLines.withoutBase(around).count(ChangedLine.Status.RAN))
                .isEqualTo(added);

        RunContext interrupted =
                new RunContext(null, 0, 1, tree, false, Progress.NONE, () -> true, Baseline.NONE, _ -> {});
        deleted.runOnBase(/* base= */ null, List.of(), new BitSet(), interrupted);
        assertThat(deleted.mergeInto(around, new BitSet()).linesRan()).isEqualTo("1 of 1 changed line ran");
    }
}
