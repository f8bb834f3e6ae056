package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/** Measures the lines that a series deletes. Only the base can run them. */
public final class DeletedLines {
    private final PatchCoverage back;
    private final List<ChangedLine> counted = new ArrayList<>();

    /** {@code back} is the coverage of the reversed series, on the base. */
    public DeletedLines(PatchCoverage forth, PatchCoverage back) {
        this.back = back;
        List<HunkCoverage> added = forth.lines(new BitSet()).hunks();
        List<HunkCoverage> deleted = back.lines(new BitSet()).hunks();
        for (int i = 0; i < added.size(); i++) {
            HunkCoverage now = added.get(i);
            HunkCoverage was = deleted.get(i);
            // A line that is rewritten counts by its new text, and a function that is gone by the calls to it.
            if (!was.deletion()
                    && (now.deletion() || was.lines().size() > now.lines().size())) {
                counted.addAll(was.lines().stream().filter(forth::hasFunctionOf).toList());
            }
        }
    }

    /** The instructions of those that have not run, if the base has run these. */
    public BitSet missed(BitSet ran) {
        return counted.isEmpty() ? new BitSet() : missedIn(back.measure(ran));
    }

    private BitSet missedIn(CoverageReport report) {
        return back.instructions(report.lines().stream()
                .filter(line -> line.status() == Status.NEVER_RAN && counts(line))
                .toList());
    }

    /** Runs programs on the base until all have run, and adds the instructions to {@code ran}. */
    public void run(Runner base, List<Program> programs, BitSet ran, RunContext context) {
        if (counted.isEmpty()) {
            return;
        }
        base.vm().bootTrace().addCoverageTo(ran);
        // To find out which lines cannot run takes longer than the first programs, which mostly run them all.
        BitSet missed = missedIn(back.lines(ran));
        // Each change of the boot settings may cost a boot.
        List<Program> ordered = programs.stream()
                .distinct()
                .sorted(Comparator.comparing(
                        one -> Runner.bootSettings(one.setup()).toString()))
                .toList();
        for (int i = 0;
                i < ordered.size() && !missed.isEmpty() && !context.stop().requested();
                i++) {
            context.progress().at("running the deleted lines on the base", i, ordered.size());
            base.run(List.of(), ordered.get(i), false);
            ran.or(base.coverage());
            missed = missed.intersects(ran) ? missed(ran) : missed;
        }
    }

    private boolean counts(ChangedLine line) {
        return counted.stream()
                .anyMatch(one -> one.number() == line.number() && one.path().equals(line.path()));
    }

    /** Puts them in place of the code around them, given the instructions that the base has run. */
    public CoverageReport addTo(CoverageReport report, BitSet ran) {
        if (counted.isEmpty()) {
            return report;
        }
        CoverageReport old = back.measure(ran);
        List<HunkCoverage> hunks = IntStream.range(0, report.hunks().size())
                .mapToObj(i -> report.hunks()
                        .get(i)
                        .withDeleted(
                                old.hunks().get(i).deletion()
                                        ? List.of()
                                        : deleted(old.hunks().get(i).lines())))
                .toList();
        return report.with(
                hunks,
                old.gaps().stream()
                        .map(gap -> new Gap(deleted(gap.lines()), gap.wholeFunction(), gap.condition(), List.of()))
                        .toList());
    }

    private List<ChangedLine> deleted(List<ChangedLine> lines) {
        return lines.stream().filter(this::counts).map(ChangedLine::asDeleted).toList();
    }

    /** Without a base, no deleted statement has run. */
    public static CoverageReport withoutBase(CoverageReport report) {
        Reason reason = Reason.of(Reason.Kind.NO_BASE, List.of());
        return report.with(
                report.hunks().stream()
                        .map(hunk -> hunk.map(line -> hunk.deletion()
                                        && line.ran()
                                        && !line.function().isEmpty()
                                ? line.because(reason)
                                : line))
                        .toList(),
                List.of());
    }

    /** Whether no deleted line counts towards the coverage. */
    public boolean isEmpty() {
        return counted.isEmpty();
    }
}
