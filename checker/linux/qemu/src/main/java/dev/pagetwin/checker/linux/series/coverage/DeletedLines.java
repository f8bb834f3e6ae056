package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Measures the coverage of the lines that a patch series deletes. The patched kernel no longer has them, so its report
 * only tells whether the code around each deletion ran. The deleted lines themselves must be run on the <em>base</em>,
 * the kernel without the series.
 *
 * <ol>
 *   <li>The series is reversed, so that its deleted lines become added lines of the base, which a {@link PatchCoverage}
 *       can measure.
 *   <li>{@link #run} runs test programs on the base, until those lines have run.
 *   <li>{@link #mergeInto} puts the result into the report of the patched kernel.
 * </ol>
 */
public final class DeletedLines {
    /** The coverage of the reversed series, on the base. */
    private final PatchCoverage reversedSeries;

    /** The deleted lines that have to run, numbered as in the base. */
    private final Set<SourceLine> requiredLines = new HashSet<>();

    /** Whether the user stopped {@link #run} while some deleted lines had still not run. */
    private boolean interrupted;

    /**
     * Chooses the deleted lines that count.
     *
     * @param patched the coverage of the series, on the patched kernel
     * @param reversedSeries the coverage of the reversed series, on the base
     */
    public DeletedLines(PatchCoverage patched, PatchCoverage reversedSeries) {
        this.reversedSeries = reversedSeries;
        // Only the lines matter here, and not whether they ran, so an empty set of executed instructions is passed.
        // Both lists have the same hunks in the same order.
        List<HunkCoverage> patchedHunks = patched.measureLinesOnly(new BitSet()).hunks();
        List<HunkCoverage> reversedHunks =
                reversedSeries.measureLinesOnly(new BitSet()).hunks();
        for (int i = 0; i < patchedHunks.size(); i++) {
            // If a hunk only rewrites lines, it is enough to measure the new lines in the patched kernel.
            if (losesCode(reversedHunks.get(i), patchedHunks.get(i))) {
                requiredLines.addAll(reversedHunks.get(i).lines().stream()
                        // Skip the lines of a function that the series removes. The deleted calls to it are measured.
                        .filter(patched::hasFunctionOf)
                        .map(ChangedLine::sourceLine)
                        .toList());
            }
        }
    }

    /** Whether a hunk removes code: it has code in the base, and less or none in the patched kernel. */
    private static boolean losesCode(HunkCoverage reversedHunk, HunkCoverage hunk) {
        // If the reversed hunk only deletes, then the hunk itself only adds.
        boolean onlyAdds = reversedHunk.onlyDeletes();
        boolean hasLessCodeAfterwards =
                hunk.onlyDeletes() || reversedHunk.lines().size() > hunk.lines().size();
        return !onlyAdds && hasLessCodeAfterwards;
    }

    /** The instructions of the deleted lines that have not run, given the instructions that the base has run. */
    public BitSet instructionsNotRun(BitSet executed) {
        return requiredLines.isEmpty() ? new BitSet() : instructionsNotRunIn(reversedSeries.measure(executed));
    }

    /** Returns the instructions of the deleted lines that never ran according to a report on the base. */
    private BitSet instructionsNotRunIn(CoverageReport ofBase) {
        return reversedSeries.instructions(ofBase.lines().stream()
                .filter(line -> line.status() == Status.NEVER_RAN && requiredLines.contains(line.sourceLine()))
                .toList());
    }

    /** The unpatched kernel. Each method adds the instructions that ran to {@code executed}. */
    public interface Base {
        void boot(BitSet executed);

        void run(Program program, BitSet executed);
    }

    /** Runs programs on the base until every deleted line has run, and adds their instructions to {@code executed}. */
    public void run(Base base, List<Program> programs, BitSet executed, RunContext context) {
        if (requiredLines.isEmpty()) {
            return;
        }
        if (context.stop().shouldStop()) {
            interrupted = true;
            return;
        }
        base.boot(executed);
        // measureLinesOnly() does not drop the lines that no test can reach, as measure() does. But measure() takes
        // longer than running the first few programs, and those usually run all the lines anyway.
        BitSet missed = instructionsNotRunIn(reversedSeries.measureLinesOnly(executed));
        for (int i = 0; i < programs.size(); i++) {
            if (missed.isEmpty() || context.stop().shouldStop()) {
                break;
            }
            context.progress().at("running the deleted lines on the base", i, programs.size());
            base.run(programs.get(i), executed);
            // Measure again only if the program has run one of the missing instructions.
            if (missed.intersects(executed)) {
                missed = instructionsNotRun(executed);
            }
        }
        interrupted = context.stop().shouldStop() && !missed.isEmpty();
    }

    /**
     * Returns the patched kernel's report, with the deleted lines in place of the code around them. If the user has
     * interrupted {@link #run}, the report is unchanged.
     *
     * @param executed the instructions that the base has run
     */
    public CoverageReport mergeInto(CoverageReport report, BitSet executed) {
        if (requiredLines.isEmpty() || interrupted) {
            return report;
        }
        CoverageReport ofBase = reversedSeries.measure(executed);
        List<HunkCoverage> hunks = new ArrayList<>();
        for (int i = 0; i < report.hunks().size(); i++) {
            HunkCoverage hunk = report.hunks().get(i);
            HunkCoverage reversedHunk = ofBase.hunks().get(i);
            // If the reversed hunk only deletes, the series' hunk only adds, and has no deleted lines.
            hunks.add(reversedHunk.onlyDeletes() ? hunk : hunk.withDeleted(countedAsDeleted(reversedHunk.lines())));
        }
        // A gap is a group of lines that never ran for the same cause.
        List<Gap> gaps = new ArrayList<>();
        for (Gap gap : ofBase.gaps()) {
            gaps.add(new Gap(
                    countedAsDeleted(gap.lines()), gap.wholeFunction(), gap.condition(), /* knobs= */ List.of()));
        }
        return report.withHunks(hunks, gaps);
    }

    /** Filters lines of the base down to the {@link #requiredLines}, and marks them as deleted. */
    private List<ChangedLine> countedAsDeleted(List<ChangedLine> lines) {
        return lines.stream()
                .filter(line -> requiredLines.contains(line.sourceLine()))
                .map(ChangedLine::asDeleted)
                .toList();
    }

    /** Adjusts a report for the case that there is no working base: each deletion of statements counts as untested. */
    public static CoverageReport withoutBase(CoverageReport report) {
        List<HunkCoverage> hunks = new ArrayList<>();
        for (HunkCoverage hunk : report.hunks()) {
            hunks.add(hunk.onlyDeletes() ? hunk.mapLines(DeletedLines::markUntestedWithoutBase) : hunk);
        }
        return report.withHunks(hunks, /* moreGaps= */ List.of());
    }

    /** Marks the line next to a deletion as not run, if it ran and is in a function. */
    private static ChangedLine markUntestedWithoutBase(ChangedLine line) {
        boolean ranInFunction = line.ran() && !line.function().isEmpty();
        return ranInFunction ? line.notRun(Reason.of(Reason.Kind.NO_BASE, List.of())) : line;
    }

    /** Whether no deleted line counts towards the coverage. */
    public boolean isEmpty() {
        return requiredLines.isEmpty();
    }
}
