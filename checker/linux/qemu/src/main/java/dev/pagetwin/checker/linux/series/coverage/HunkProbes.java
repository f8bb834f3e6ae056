package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.List;

/**
 * The lines of one hunk that count for coverage. A hunk that {@code onlyDeletes} has one line, the code next to the
 * deletion. That flag is also set for Rust and device trees.
 */
record HunkProbes(Series.FileChange file, Series.Hunk hunk, List<ProbedLine> lines, boolean onlyDeletes) {
    /** The probe of a {@code folded} line is nearby code, and shows only that the line may have run. */
    record ProbedLine(int line, Probe probe, boolean folded) {
        ProbedLine reportedAt(int otherLine) {
            return new ProbedLine(otherLine, probe, folded);
        }
    }

    static HunkProbes withoutCode(Series.FileChange file, Series.Hunk hunk) {
        return new HunkProbes(file, hunk, List.of(), /* onlyDeletes= */ false);
    }

    static HunkProbes ofStandInLine(Series.FileChange file, Series.Hunk hunk, ProbedLine around) {
        return new HunkProbes(
                file,
                hunk,
                around.probe.equals(Probe.NOTHING_TO_RUN) ? List.of() : List.of(around),
                /* onlyDeletes= */ true);
    }

    String path() {
        return file.path();
    }

    boolean isInCOrAssembly() {
        return SourceFile.isSource(path());
    }

    boolean addsCOrAssembly() {
        return isInCOrAssembly() && !onlyDeletes;
    }

    Probe probeOfAllLines() {
        return Probe.union(lines.stream().map(ProbedLine::probe));
    }

    static Probe probeOfLine(List<HunkProbes> hunks, ChangedLine line) {
        return Probe.union(hunks.stream()
                .filter(hunk -> hunk.path().equals(line.path()))
                .flatMap(hunk -> hunk.lines().stream())
                .filter(site -> site.line() == line.number())
                .map(ProbedLine::probe));
    }
}
