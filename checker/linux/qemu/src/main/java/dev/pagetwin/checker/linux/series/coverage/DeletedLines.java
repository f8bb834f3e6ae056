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
 * Measures the lines that a series deletes, on the base. {@link PatchCoverage} measures added lines, so it is given the
 * reversed series.
 */
public final class DeletedLines {
    private final PatchCoverage baseCoverage;

    /** Numbered as in the base. */
    private final Set<SourceLine> requiredLines = new HashSet<>();

    private boolean interrupted;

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

    private static boolean losesCode(HunkCoverage inBase, HunkCoverage inPatched) {
        if (seriesOnlyAdds(inBase)) {
            return false;
        }
        return inPatched.onlyDeletes()
                || inBase.lines().size() > inPatched.lines().size();
    }

    private static boolean seriesOnlyAdds(HunkCoverage reversedHunk) {
        return reversedHunk.onlyDeletes();
    }

    public boolean isEmpty() {
        return requiredLines.isEmpty();
    }

    /** Each method adds the instructions that ran to {@code executed}. */
    public interface Base {
        void boot(BitSet executed);

        void run(Program program, BitSet executed);
    }

    public void runOnBase(Base base, List<Program> programs, BitSet executed, RunContext context) {
        if (requiredLines.isEmpty()) {
            return;
        }
        if (context.stop().shouldStop()) {
            interrupted = true;
            return;
        }
        base.boot(executed);
        // The full measurement takes longer than the first few programs. The quick one exempts no lines, so "missed"
        // may be too large until the loop corrects it.
        CoverageReport quickReport = baseCoverage.measureLinesOnly(executed);
        BitSet missed = instructionsNotRunIn(quickReport);
        for (int i = 0; i < programs.size(); i++) {
            if (missed.isEmpty() || context.stop().shouldStop()) {
                break;
            }
            context.progress().at("running the deleted lines on the base", i, programs.size());
            base.run(programs.get(i), executed);
            if (missed.intersects(executed)) {
                missed = instructionsNotRun(executed);
            }
        }
        interrupted = context.stop().shouldStop() && !missed.isEmpty();
    }

    public BitSet instructionsNotRun(BitSet executed) {
        return requiredLines.isEmpty() ? new BitSet() : instructionsNotRunIn(baseCoverage.measure(executed));
    }

    private BitSet instructionsNotRunIn(CoverageReport ofBase) {
        return baseCoverage.instructionsOf(ofBase.lines().stream()
                .filter(line -> line.status() == Status.NEVER_RAN && requiredLines.contains(line.sourceLine()))
                .toList());
    }

    /**
     * Adds the deleted lines to the patched kernel's report, unless the user has interrupted {@link #runOnBase}.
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

    /** Without a base, a hunk that only deletes statements counts as untested, even if the code around it ran. */
    public static CoverageReport withoutBase(CoverageReport report) {
        List<HunkCoverage> hunks = new ArrayList<>();
        for (HunkCoverage hunk : report.hunks()) {
            hunks.add(hunk.onlyDeletes() ? hunk.mapLines(DeletedLines::untestedIfInFunction) : hunk);
        }
        return report.withHunks(hunks, /* moreGaps= */ List.of());
    }

    private static ChangedLine untestedIfInFunction(ChangedLine standIn) {
        boolean ranInFunction = standIn.ran() && !standIn.function().isEmpty();
        return ranInFunction ? standIn.notRun(Reason.of(Reason.Kind.NO_BASE, List.of())) : standIn;
    }
}
