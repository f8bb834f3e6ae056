package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.HunkProbes.ProbedLine;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import dev.pagetwin.checker.linux.series.coverage.knob.KnobUse;
import dev.pagetwin.checker.linux.series.coverage.knob.Knobs;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Measures which changed lines of a patch series ran in the patched kernel. {@code pagetwin linux check} uses it in
 * three steps:
 *
 * <ol>
 *   <li>{@link #of} gives each changed line a {@link Probe}: the instructions whose execution shows that the line ran.
 *   <li>pagetwin searches for test programs that run those instructions; see {@link #instructionsToAimAt}.
 *   <li>{@link #measure} takes the instructions that ran, and reports the status of each line. It also explains the
 *       lines that did not run, and exempts those that no test can reach.
 * </ol>
 *
 * <p>Sets of instructions are bit sets, numbered as in the {@link LineTable}.
 */
public final class PatchCoverage {
    /** The paths of documentation, user-space tools and hidden files. */
    private static final Pattern NOT_KERNEL = Pattern.compile(
            "(Documentation|LICENSES|tools)/.*|.*\\.(rst|txt|md)|(.*/)?(MAINTAINERS|CREDITS|COPYING|README|\\.[^/]*)");

    private static final Pattern OTHER_ARCHITECTURE = Pattern.compile("arch/(?!arm64/).*/.*");

    /** Every hunk of the series, in order. */
    private final List<HunkProbes> hunks = new ArrayList<>();

    private final PatchedTree tree;
    private final LineTable table;
    private final CompiledCode compiledCode;
    private final Probes probes;
    /** The <em>knobs</em> are the run-time settings that the series adds, such as sysctls. */
    private final KnobUse knobUse;
    /** See {@link #changesCode()}. */
    private boolean changesCode;

    private PatchCoverage(PatchedTree tree, LineTable table, Series series, List<String> setByRun) {
        CompiledCode compiledCode = new CompiledCode(table, tree);
        this.tree = tree;
        this.table = table;
        this.compiledCode = compiledCode;
        this.probes = new Probes(compiledCode, tree);
        this.knobUse = new KnobUse(Knobs.addedBy(series, tree, compiledCode::isCompiled), List.copyOf(setByRun));
    }

    /**
     * Finds the instructions of each changed line.
     *
     * @param sourceRoot the user's kernel tree, in which the uses of changed macros and variables are looked up
     * @param setByRun the settings that the test run makes: files in sysfs and the like, and kernel parameters
     * @throws SetupException if the kernel's line table cannot be read
     */
    public static PatchCoverage of(
            Path sourceRoot, Series series, Build patched, Toolchain tools, List<String> setByRun) {
        PatchedTree tree = new PatchedTree(sourceRoot, series, patched, tools);
        PatchCoverage coverage = new PatchCoverage(tree, LineTable.of(patched, tools), series, setByRun);
        series.changes().forEach(coverage::addHunks);
        return coverage;
    }

    /** Adds the hunks of one changed file, with their probes. */
    private void addHunks(Series.FileChange change) {
        boolean isReadByBuild = tree.compiledPaths().contains(change.path());
        // A file that looks like documentation is still treated as kernel code if the build has read it.
        if (!isReadByBuild && NOT_KERNEL.matcher(change.path()).matches()) {
            change.hunks().forEach(hunk -> hunks.add(HunkProbes.withoutCode(change, hunk)));
        } else if (SourceFile.isSource(change.path())) {
            SourceHunks source = new SourceHunks(change, tree, probes);
            changesCode |= source.changesCode();
            hunks.addAll(source.hunks());
        } else {
            OtherFileHunks otherFile = new OtherFileHunks(change, compiledCode);
            changesCode |= otherFile.changesCode();
            hunks.addAll(otherFile.hunks());
        }
    }

    /** False if the series changes only comments, white space and files that are no part of the kernel. */
    public boolean changesCode() {
        return changesCode;
    }

    /**
     * Returns the names of the functions that have a changed line. They come from the source, so they include functions
     * that the compiler has inlined.
     */
    public Set<String> changedFunctions() {
        Set<String> names = new TreeSet<>();
        for (HunkProbes hunk : hunks) {
            if (hunk.isInCOrAssembly()) {
                for (ProbedLine probed : hunk.lines()) {
                    tree.functionAt(hunk.path(), probed.line()).ifPresent(function -> names.add(function.name()));
                }
            }
        }
        return names;
    }

    /**
     * Returns advice for changed code that behaves differently under another page table layout. The advice points to
     * the first hunk with such code, and names the config option that selects that layout.
     */
    public List<String> pageTableLayoutAdvice() {
        return new LayoutAdvice(tree, hunks).notes();
    }

    /**
     * Returns the instructions that the test programs should try to reach. Changes to a Makefile are left out, since
     * their probes are whole files.
     */
    public BitSet instructionsToAimAt() {
        BitSet changedCode = new BitSet();
        for (HunkProbes hunk : hunks) {
            if (hunk.isInCOrAssembly()) {
                searchTarget(hunk).addInstructionsTo(changedCode);
            }
        }
        return changedCode;
    }

    /**
     * Returns the instructions to aim at for a hunk. The compiler often merges error paths, which leaves a hunk without
     * instructions. The target is then its whole function.
     */
    private Probe searchTarget(HunkProbes hunk) {
        Probe probeOfAllLines = hunk.probeOfAllLines();
        if (!probeOfAllLines.equals(Probe.OPTIMISED_AWAY)) {
            return probeOfAllLines;
        }
        int firstLine = hunk.hunk().newFirst();
        return probes.probeOfFunctionAt(tree.patchedFile(hunk.path()), firstLine);
    }

    /**
     * Returns the instructions of the added C and assembly lines. A hunk that only deletes is measured by the code
     * around it, and that code is left out here.
     */
    public BitSet instructionsOfAddedLines() {
        BitSet added = new BitSet();
        for (HunkProbes hunk : hunks) {
            if (hunk.addsCOrAssembly()) {
                hunk.probeOfAllLines().addInstructionsTo(added);
            }
        }
        return added;
    }

    /**
     * Returns the conditional branch instructions of the conditions that the series adds or changes.
     *
     * @throws SetupException if nm or addr2line fails
     */
    public BitSet changedBranches(SourceLookup sourceLookup) {
        ChangedConditions conditions = new ChangedConditions(tree, table);
        for (HunkProbes hunk : hunks) {
            if (hunk.addsCOrAssembly()) {
                hunk.lines().forEach(probed -> conditions.add(hunk.path(), probed.line()));
            }
        }
        return conditions.branches(sourceLookup);
    }

    /** Returns each hunk with the lines that count in it, as they are before any test has run. */
    List<HunkCoverage> hunksBeforeTests() {
        return measureLinesOnly(new BitSet()).hunks();
    }

    /**
     * Returns the status of each line, given the instructions that ran. The report also has the <em>gaps</em>: groups
     * of lines that did not run for the same cause. A line that no test can reach is marked as exempt.
     */
    public CoverageReport measure(BitSet executed) {
        GapFinder gapFinder = new GapFinder(tree, table, executed, knobUse.unsetKnobs());
        Reachability reachability = new Reachability(tree, table, compiledCode, executed, knobUse::countsAsUsed);
        Exemptions exemptions = new Exemptions(tree, hunks, reachability);
        List<HunkCoverage> measured = new ArrayList<>();
        for (HunkCoverage hunk : measureLinesOnly(executed).hunks()) {
            // In "knob && f()", f() shares the instructions of the condition, and so seems to have run even if the knob
            // is off. Such a line is marked as not run, and so is a folded line that an unset knob guards.
            HunkCoverage corrected = hunk.mapLines(line -> gapFinder.onlySeemsToHaveRun(line) ? line.neverRan() : line);
            measured.add(corrected.mapLines(exemptions::exemptIfUnreachable));
        }
        return new CoverageReport(measured, gapFinder.gaps(measured), knobUse.newKnobs());
    }

    /**
     * Returns the status of each line, given the instructions that ran. Faster than {@link #measure}, since it neither
     * explains nor exempts the lines that did not run.
     */
    public CoverageReport measureLinesOnly(BitSet executed) {
        List<HunkCoverage> measured = new ArrayList<>();
        for (HunkProbes hunk : hunks) {
            List<ChangedLine> lines = hunk.lines().stream()
                    .map(probed -> measureLine(hunk.path(), probed, executed))
                    .toList();
            measured.add(new HunkCoverage(hunk.file(), hunk.hunk(), lines, hunk.onlyDeletes()));
        }
        return new CoverageReport(measured, /* gaps= */ List.of(), knobUse.newKnobs());
    }

    /** Returns the status of one changed line, given the instructions that ran. */
    private ChangedLine measureLine(String path, ProbedLine probed, BitSet executed) {
        String function =
                tree.functionAt(path, probed.line()).map(SourceFunction::name).orElse("");
        // A line is folded if the compiler has merged it into nearby code. Its probe is then that code, which shows
        // only that the line may have run.
        Status statusIfProbeRan = probed.folded() ? Status.FOLDED : Status.RAN;
        ChangedLine line =
                new ChangedLine(path, probed.line(), function, statusIfProbeRan, Reason.NONE, /* deleted= */ false);
        if (!probed.probe().hasInstructions()) {
            return line.notRun(whyNotInKernel(path, probed));
        }
        return probed.probe().ran(executed) ? line : line.neverRan();
    }

    /** Returns why a line has no instructions in this kernel. */
    private static Reason whyNotInKernel(String path, ProbedLine probed) {
        if (OTHER_ARCHITECTURE.matcher(path).matches()) {
            return Reason.of(Reason.Kind.ARCHITECTURE, List.of());
        }
        return probed.probe().whyNoInstructions();
    }

    /** Given a line of the unpatched source, tells whether its function still exists in the patched source. */
    boolean keepsFunctionOf(ChangedLine line) {
        if (line.function().isEmpty()) {
            // Assembly has code outside any C function, and that code counts as kept. In C, such a line is no
            // statement.
            return line.path().endsWith(".S");
        }
        return tree.patchedFile(line.path()).functions().stream()
                .anyMatch(function -> function.name().equals(line.function()));
    }

    /** The instructions that would show that these lines ran. */
    BitSet instructionsOf(List<ChangedLine> lines) {
        BitSet instructions = new BitSet();
        lines.forEach(line -> HunkProbes.probeOfLine(hunks, line).addInstructionsTo(instructions));
        return instructions;
    }
}
