package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Measures the lines that a series deletes. Only the base can run them. */
public final class DeletedLines {
    private final PatchCoverage reversed;

    /** The deleted lines that have to run, numbered as in the base. */
    private final Set<SourceLine> counted = new HashSet<>();

    /** Whether a stop has kept the base from running the programs. */
    private boolean interrupted;

    /**
     * Chooses the deleted lines that count.
     *
     * @param patched the coverage of the series, on the patched kernel
     * @param reversed the coverage of the reversed series, on the base
     */
    public DeletedLines(PatchCoverage patched, PatchCoverage reversed) {
        this.reversed = reversed;
        List<HunkCoverage> newHunks = patched.lines(new BitSet()).hunks();
        List<HunkCoverage> oldHunks = reversed.lines(new BitSet()).hunks();
        for (int i = 0; i < newHunks.size(); i++) {
            // A line that is rewritten counts by its new text, and a function that is gone by the calls to it.
            if (losesCode(oldHunks.get(i), newHunks.get(i))) {
                counted.addAll(oldHunks.get(i).lines().stream()
                        .filter(patched::hasFunctionOf)
                        .map(ChangedLine::place)
                        .toList());
            }
        }
    }

    private static boolean losesCode(HunkCoverage before, HunkCoverage after) {
        return !before.deletion()
                && (after.deletion() || before.lines().size() > after.lines().size());
    }

    /** The instructions of the deleted lines that have not run, given the instructions that the base has run. */
    public BitSet missed(BitSet executed) {
        return counted.isEmpty() ? new BitSet() : missedIn(reversed.measure(executed));
    }

    private BitSet missedIn(CoverageReport ofBase) {
        return reversed.instructions(ofBase.lines().stream()
                .filter(line -> line.status() == Status.NEVER_RAN && counted.contains(line.place()))
                .toList());
    }

    /** The unpatched kernel. Each method adds the instructions that ran to {@code executed}. */
    public interface Base {
        void boot(BitSet executed);

        void run(Program program, BitSet executed);
    }

    /** Runs programs on the base until every deleted line has run, and adds their instructions to {@code executed}. */
    public void run(Base base, List<Program> programs, BitSet executed, RunContext context) {
        if (counted.isEmpty()) {
            return;
        }
        if (context.stop().requested()) {
            interrupted = true;
            return;
        }
        base.boot(executed);
        // To find out which lines cannot run takes longer than the first programs, which mostly run them all.
        BitSet missed = missedIn(reversed.lines(executed));
        for (int i = 0;
                i < programs.size() && !missed.isEmpty() && !context.stop().requested();
                i++) {
            context.progress().at("running the deleted lines on the base", i, programs.size());
            base.run(programs.get(i), executed);
            if (missed.intersects(executed)) {
                missed = missed(executed);
            }
        }
        interrupted = context.stop().requested() && !missed.isEmpty();
    }

    /**
     * Puts the deleted lines in place of the code around them, given the instructions that the base has run. After an
     * interrupt the code around them stays, since the base has not had its turn.
     */
    public CoverageReport addTo(CoverageReport report, BitSet executed) {
        if (counted.isEmpty() || interrupted) {
            return report;
        }
        CoverageReport ofBase = reversed.measure(executed);
        List<HunkCoverage> hunks = new ArrayList<>();
        for (int i = 0; i < report.hunks().size(); i++) {
            HunkCoverage hunk = report.hunks().get(i);
            HunkCoverage oldHunk = ofBase.hunks().get(i);
            hunks.add(oldHunk.deletion() ? hunk : hunk.withDeleted(countedAsDeleted(oldHunk.lines())));
        }
        List<Gap> gaps = new ArrayList<>();
        for (Gap gap : ofBase.gaps()) {
            gaps.add(new Gap(countedAsDeleted(gap.lines()), gap.wholeFunction(), gap.condition(), List.of()));
        }
        return report.with(hunks, gaps);
    }

    private List<ChangedLine> countedAsDeleted(List<ChangedLine> lines) {
        return lines.stream()
                .filter(line -> counted.contains(line.place()))
                .map(ChangedLine::asDeleted)
                .toList();
    }

    /** Marks each deletion of statements as untested, since there is no base that could run them. */
    public static CoverageReport withoutBase(CoverageReport report) {
        List<HunkCoverage> hunks = new ArrayList<>();
        for (HunkCoverage hunk : report.hunks()) {
            hunks.add(hunk.deletion() ? hunk.map(DeletedLines::untested) : hunk);
        }
        return report.with(hunks, List.of());
    }

    private static ChangedLine untested(ChangedLine line) {
        return line.ran() && !line.function().isEmpty() ? line.notRun(Reason.of(Reason.Kind.NO_BASE, List.of())) : line;
    }

    /** Whether no deleted line counts towards the coverage. */
    public boolean isEmpty() {
        return counted.isEmpty();
    }
}
