package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import java.util.Optional;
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
 * Measures which changed lines of a series ran in the patched kernel, by a {@link Probe} for each line. Sets of
 * instructions are numbered as in the {@link LineTable}.
 */
public final class PatchCoverage {
    private static final Pattern NOT_KERNEL = Pattern.compile(
            "(Documentation|LICENSES|tools)/.*|.*\\.(rst|txt|md)|(.*/)?(MAINTAINERS|CREDITS|COPYING|README|\\.[^/]*)");

    private static final Pattern OTHER_ARCHITECTURE = Pattern.compile("arch/(?!arm64/).*/.*");

    private final List<HunkProbes> hunks = new ArrayList<>();

    private final PatchedTree tree;
    private final LineTable table;
    private final CompiledCode compiledCode;
    private final Probes probes;
    private final KnobUse knobUse;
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
     * {@code setByRun} has the sysfs files, kernel parameters and the like that the test run sets.
     *
     * @throws SetupException if the kernel's line table cannot be read
     */
    public static PatchCoverage of(
            Path sourceRoot, Series series, Build patched, Toolchain tools, List<String> setByRun) {
        PatchedTree tree = new PatchedTree(sourceRoot, series, patched, tools);
        PatchCoverage coverage = new PatchCoverage(tree, LineTable.of(patched, tools), series, setByRun);
        series.changes().forEach(coverage::addHunks);
        return coverage;
    }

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

    /** From the source, so it includes functions that the compiler has inlined. */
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

    /** Leaves out changes to a Makefile, since their probes are whole files. */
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
     * The compiler often merges error paths, which leaves a hunk without instructions. Aim at its whole function then.
     */
    private Probe searchTarget(HunkProbes hunk) {
        Probe probeOfAllLines = hunk.probeOfAllLines();
        if (!probeOfAllLines.equals(Probe.OPTIMISED_AWAY)) {
            return probeOfAllLines;
        }
        int firstLine = hunk.hunk().newFirst();
        return probes.probeOfFunctionAt(tree.patchedFile(hunk.path()), firstLine);
    }

    /** Leaves out the code around a hunk that only deletes. */
    public BitSet instructionsOfAddedLines() {
        BitSet added = new BitSet();
        for (HunkProbes hunk : hunks) {
            if (hunk.addsCOrAssembly()) {
                hunk.probeOfAllLines().addInstructionsTo(added);
            }
        }
        return added;
    }

    /** @throws SetupException if nm or addr2line fails */
    public BitSet changedBranches(SourceLookup sourceLookup) {
        ChangedConditions conditions = new ChangedConditions(tree, table);
        for (HunkProbes hunk : hunks) {
            if (hunk.addsCOrAssembly()) {
                hunk.lines().forEach(probed -> conditions.add(hunk.path(), probed.line()));
            }
        }
        return conditions.branches(sourceLookup);
    }

    List<HunkCoverage> hunksBeforeTests() {
        return measureLinesOnly(new BitSet()).hunks();
    }

    public CoverageReport measure(BitSet executed) {
        GapFinder gapFinder = new GapFinder(tree, table, executed, knobUse.unsetKnobs());
        Reachability reachability = new Reachability(tree, table, compiledCode, executed, knobUse::countsAsUsed);
        Exemptions exemptions = new Exemptions(tree, hunks, reachability);
        List<HunkCoverage> measured = new ArrayList<>();
        for (HunkCoverage hunk : measureLinesOnly(executed).hunks()) {
            HunkCoverage corrected = hunk.mapLines(line -> gapFinder.onlySeemsToHaveRun(line) ? line.neverRan() : line);
            measured.add(corrected.mapLines(exemptions::exemptIfUnreachable));
        }
        return new CoverageReport(measured, gapFinder.gaps(measured), knobUse.newKnobs());
    }

    /** Faster than {@link #measure}, since it neither explains nor exempts the lines that did not run. */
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

    private ChangedLine measureLine(String path, ProbedLine probed, BitSet executed) {
        String function =
                tree.functionAt(path, probed.line()).map(SourceFunction::name).orElse("");
        Status statusIfProbeRan = probed.folded() ? Status.FOLDED : Status.RAN;
        ChangedLine line =
                new ChangedLine(path, probed.line(), function, statusIfProbeRan, Reason.NONE, /* deleted= */ false);
        if (!probed.probe().hasInstructions()) {
            return line.notRun(whyNotInKernel(path, probed));
        }
        return probed.probe().ran(executed) ? line : line.neverRan();
    }

    private static Reason whyNotInKernel(String path, ProbedLine probed) {
        if (OTHER_ARCHITECTURE.matcher(path).matches()) {
            return Reason.of(Reason.Kind.ARCHITECTURE, List.of());
        }
        return probed.probe().whyNoInstructions();
    }

    boolean keepsFunctionOf(ChangedLine line) {
        if (line.function().isEmpty()) {
            // Assembly has code outside any C function, and that code counts as kept. In C, such a line is no
            // statement.
            return line.path().endsWith(".S");
        }
        return tree.patchedFile(line.path()).functions().stream()
                .anyMatch(function -> function.name().equals(line.function()));
    }

    BitSet instructionsOf(List<ChangedLine> lines) {
        BitSet instructions = new BitSet();
        lines.forEach(line -> HunkProbes.probeOfLine(hunks, line).addInstructionsTo(instructions));
        return instructions;
    }

    /** Advises a second run with another {@link PageTableLayout}, if changed code behaves differently under it. */
    public List<String> pageTableLayoutAdvice() {
        List<String> notes = new ArrayList<>();
        for (PageTableLayout layout : PageTableLayout.values()) {
            firstLineDependingOn(layout).ifPresent(line -> notes.add(line + " " + layout.advice()));
        }
        return notes;
    }

    private Optional<SourceLine> firstLineDependingOn(PageTableLayout layout) {
        for (HunkProbes hunk : hunks) {
            boolean hasChangedCode = hunk.isInCOrAssembly() && !hunk.lines().isEmpty();
            if (hasChangedCode && layout.mattersTo(wordsOfHunk(hunk.path(), hunk.hunk()), tree.enabledOptions())) {
                return Optional.of(
                        new SourceLine(hunk.path(), hunk.lines().get(0).line()));
            }
        }
        return Optional.empty();
    }

    private List<String> wordsOfHunk(String path, Series.Hunk hunk) {
        List<String> words = new ArrayList<>(tree.patchedFile(path).words(hunk.newFirst(), hunk.newLast()));
        words.addAll(tree.unpatchedFile(path).words(hunk.oldFirst(), hunk.oldLast()));
        tree.functionAt(path, hunk.newFirst()).ifPresent(function -> words.add(function.name()));
        return words;
    }

}
