package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.List;

/**
 * The lines of one hunk that count for coverage, each with the instructions that would show that it ran.
 *
 * @param onlyDeletes whether the hunk only deletes code. Its only line is then the remaining code next to the deletion.
 *     Also true for a hunk of Rust or of a device tree, which counts as one line too.
 */
record HunkProbes(Series.FileChange file, Series.Hunk hunk, List<ProbedLine> lines, boolean onlyDeletes) {
    /**
     * A changed line that counts for coverage, and its {@link Probe}.
     *
     * @param folded whether the compiler made no instruction for the line. The probe is then nearby code, such as the
     *     line's condition, and shows only that the line may have run.
     */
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

    /** Whether the hunk is in C or assembly, and not in a build file. */
    boolean isInCOrAssembly() {
        return SourceFile.isSource(path());
    }

    boolean addsCOrAssembly() {
        return isInCOrAssembly() && !onlyDeletes;
    }

    /** The probe that runs if any line of the hunk does. */
    Probe probeOfAllLines() {
        return Probe.union(lines.stream().map(ProbedLine::probe));
    }

    /** Returns the probe that a changed line has in these hunks. */
    static Probe probeOfLine(List<HunkProbes> hunks, ChangedLine line) {
        return Probe.union(hunks.stream()
                .filter(hunk -> hunk.path().equals(line.path()))
                .flatMap(hunk -> hunk.lines().stream())
                .filter(site -> site.line() == line.number())
                .map(ProbedLine::probe));
    }
}
