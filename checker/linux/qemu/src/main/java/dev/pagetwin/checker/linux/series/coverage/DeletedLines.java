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
 * <p>{@link PatchCoverage} measures added lines. So it is given the reversed series, which leads from the patched
 * kernel to the base. If a hunk deletes {@code flush(page);}, then the reversed hunk adds that line, and its coverage
 * tells whether the line ran on the base.
 *
 * <p>First {@link #runOnBase} runs test programs on the base, until the deleted lines have run. Then {@link #mergeInto}
 * puts the result into the report of the patched kernel.
 */
public final class DeletedLines {
    /** The coverage of the reversed series. Its added lines are the deleted lines of the real series. */
    private final PatchCoverage baseCoverage;

    /** The deleted lines that have to run, numbered as in the base. */
    private final Set<SourceLine> requiredLines = new HashSet<>();

    /** Whether the user stopped {@link #runOnBase} while some deleted lines had still not run. */
    private boolean interrupted;

    /**
     * Chooses the deleted lines that count.
     *
     * @param patched the coverage of the series, on the patched kernel
     * @param baseCoverage the coverage of the reversed series, on the base
     */
    public DeletedLines(PatchCoverage patched, PatchCoverage baseCoverage) {
        this.baseCoverage = baseCoverage;
        // Both lists have the same hunks in the same order.
        List<HunkCoverage> patchedHunks = patched.hunksBeforeTests();
        List<HunkCoverage> baseHunks = baseCoverage.hunksBeforeTests();
        for (int i = 0; i < patchedHunks.size(); i++) {
            // If a hunk only rewrites lines, it is enough to measure the new lines in the patched kernel.
            if (!losesCode(baseHunks.get(i), patchedHunks.get(i))) {
                continue;
            }
            for (ChangedLine line : baseHunks.get(i).lines()) {
                // Skip C lines outside functions, and the lines of a function that the series removes. The deleted
                // calls to that function are measured.
                if (patched.keepsFunctionOf(line)) {
                    requiredLines.add(line.sourceLine());
                }
            }
        }
    }

    /** Whether a hunk has code in the base, and less or none in the patched kernel. */
    private static boolean losesCode(HunkCoverage inBase, HunkCoverage inPatched) {
        if (seriesOnlyAdds(inBase)) {
            return false;
        }
        return inPatched.onlyDeletes()
                || inBase.lines().size() > inPatched.lines().size();
    }

    /** Whether the real hunk only adds code, which is so if the reversed hunk only deletes. */
    private static boolean seriesOnlyAdds(HunkCoverage reversedHunk) {
        return reversedHunk.onlyDeletes();
    }

    /** Whether no deleted line counts towards the coverage. */
    public boolean isEmpty() {
        return requiredLines.isEmpty();
    }

    /** The unpatched kernel. Each method adds the instructions that ran to {@code executed}. */
    public interface Base {
        void boot(BitSet executed);

        void run(Program program, BitSet executed);
    }

    /** Runs programs on the base while a deleted line has yet to run. Adds their instructions to {@code executed}. */
    public void runOnBase(Base base, List<Program> programs, BitSet executed, RunContext context) {
        if (requiredLines.isEmpty()) {
            return;
        }
        if (context.stop().shouldStop()) {
            interrupted = true;
            return;
        }
        base.boot(executed);
        // Start with the quick measurement, since the full one takes longer than the first few programs. The quick one
        // does not exempt unreachable lines, so "missed" may be too large at first. The loop corrects that.
        CoverageReport quickReport = baseCoverage.measureLinesOnly(executed);
        BitSet missed = instructionsNotRunIn(quickReport);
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

    /** The instructions of the deleted lines that have not run, given the instructions that the base has run. */
    public BitSet instructionsNotRun(BitSet executed) {
        return requiredLines.isEmpty() ? new BitSet() : instructionsNotRunIn(baseCoverage.measure(executed));
    }

    /** Returns the instructions of the deleted lines that never ran according to a report on the base. */
    private BitSet instructionsNotRunIn(CoverageReport ofBase) {
        return baseCoverage.instructionsOf(ofBase.lines().stream()
                .filter(line -> line.status() == Status.NEVER_RAN && requiredLines.contains(line.sourceLine()))
                .toList());
    }

    /**
     * Returns the patched kernel's report, with the deleted lines added. If the user has interrupted {@link
     * #runOnBase}, the report is unchanged.
     *
     * <p>For example, a hunk deletes three lines and adds none. In {@code report} it has one stand-in line, for the
     * code around the deletion. In the result it has the three deleted lines instead.
     *
     * @param executed the instructions that the base has run
     */
    public CoverageReport mergeInto(CoverageReport report, BitSet executed) {
        if (requiredLines.isEmpty() || interrupted) {
            return report;
        }
        CoverageReport ofBase = baseCoverage.measure(executed);
        List<HunkCoverage> hunks = new ArrayList<>();
        for (int i = 0; i < report.hunks().size(); i++) {
            HunkCoverage inPatched = report.hunks().get(i);
            HunkCoverage inBase = ofBase.hunks().get(i);
            if (seriesOnlyAdds(inBase)) {
                hunks.add(inPatched);
            } else {
                hunks.add(inPatched.withDeleted(markDeleted(onlyRequired(inBase.lines()))));
            }
        }
        // A gap is a group of lines that never ran for the same cause.
        List<Gap> gaps = new ArrayList<>();
        for (Gap gap : ofBase.gaps()) {
            List<ChangedLine> lines = markDeleted(onlyRequired(gap.lines()));
            gaps.add(new Gap(lines, gap.wholeFunction(), gap.condition(), /* knobs= */ List.of()));
        }
        return report.withHunks(hunks, gaps);
    }

    private List<ChangedLine> onlyRequired(List<ChangedLine> linesOfBase) {
        return linesOfBase.stream()
                .filter(line -> requiredLines.contains(line.sourceLine()))
                .toList();
    }

    private static List<ChangedLine> markDeleted(List<ChangedLine> lines) {
        return lines.stream().map(ChangedLine::asDeleted).toList();
    }

    /**
     * Takes the place of {@link #mergeInto} if there is no working base. Deleted statements then cannot run anywhere.
     * So a hunk that only deletes statements counts as untested, even if the code around it ran.
     */
    public static CoverageReport withoutBase(CoverageReport report) {
        List<HunkCoverage> hunks = new ArrayList<>();
        for (HunkCoverage hunk : report.hunks()) {
            hunks.add(hunk.onlyDeletes() ? hunk.mapLines(DeletedLines::untestedIfInFunction) : hunk);
        }
        return report.withHunks(hunks, /* moreGaps= */ List.of());
    }

    /** A deletion outside functions, such as that of a macro, keeps its status. So does one that has not run anyway. */
    private static ChangedLine untestedIfInFunction(ChangedLine standIn) {
        boolean ranInFunction = standIn.ran() && !standIn.function().isEmpty();
        return ranInFunction ? standIn.notRun(Reason.of(Reason.Kind.NO_BASE, List.of())) : standIn;
    }
}
