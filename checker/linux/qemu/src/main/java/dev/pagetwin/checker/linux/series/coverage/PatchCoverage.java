package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.HunkProbes.ProbedLine;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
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

    /**
     * Which run-time settings a test run uses. {@code setByRun} has the files that it writes, and its kernel
     * parameters.
     */
    private record KnobUse(List<Knob> newKnobs, List<String> setByRun) {
        List<Knob> unsetKnobs() {
            return newKnobs.stream().filter(knob -> !knob.isAmong(setByRun)).toList();
        }

        /** A new, writable knob always counts as used: the user could set it, so its code must be tested. */
        boolean countsAsUsed(KnobDeclaration declaration) {
            List<String> writableKnobs =
                    newKnobs.stream().filter(Knob::writable).map(Knob::name).toList();
            return Knob.isAmong(declaration.name(), setByRun) || Knob.isAmong(declaration.name(), writableKnobs);
        }
    }

    /** A layout under which some code behaves differently. That code is recognised by the names that it uses. */
    enum PageTableLayout {
        /** The default, with 39 address bits and 4K pages, has only three levels: the PUD is folded into the PGD. */
        FOUR_LEVELS(
                "(?i:(\\w+_)?(pud|p4d)p?(_\\w+)?)|CONFIG_PGTABLE_LEVELS|VA_BITS\\w*"
                        + "|vabits_actual|pgtable_l[45]_enabled",
                "the number of page table levels",
                "CONFIG_ARM64_VA_BITS_48",
                Set.of("CONFIG_ARM64_VA_BITS_48", "CONFIG_ARM64_VA_BITS_52")),
        LARGER_PAGES(
                "CONT_(PTE|PMD)(S|_\\w+)|PTRS_PER_P(TE|MD)|CONFIG_ARM64_(4|16|64)K_PAGES"
                        + "|MTE_GRANULES_PER_PAGE|MTE_PAGE_TAG_STORAGE",
                "the page size",
                "CONFIG_ARM64_16K_PAGES",
                Set.of("CONFIG_ARM64_16K_PAGES", "CONFIG_ARM64_64K_PAGES"));

        private final Pattern names;
        private final String property;
        private final String option;
        /** The options with which a kernel already has this layout. */
        private final Set<String> chosenBy;

        PageTableLayout(String names, String property, String option, Set<String> chosenBy) {
            this.names = Pattern.compile(names);
            this.property = property;
            this.option = option;
            this.chosenBy = chosenBy;
        }

        boolean mattersTo(List<String> words, Set<String> options) {
            return chosenBy.stream().noneMatch(options::contains)
                    && words.stream().anyMatch(names.asMatchPredicate());
        }

        String advice() {
            return "depends on " + property + "; also try --config FILE with " + option + "=y";
        }
    }

    /** Exempts the lines that no test can run, with the reason. */
    private record Exemptions(PatchedTree tree, List<HunkProbes> hunks, Reachability reachability) {
        ChangedLine exemptIfUnreachable(ChangedLine line) {
            Optional<Reason> reason = whyUnreachable(line);
            return reason.isPresent() ? line.notRun(reason.get()) : line;
        }

        private Optional<Reason> whyUnreachable(ChangedLine line) {
            boolean mayBeExempt =
                    line.status() == Status.NEVER_RAN || line.reason().kind() == Reason.Kind.OPTIMISED;
            if (!mayBeExempt) {
                return Optional.empty();
            }
            SourceFunction function =
                    tree.functionAt(line.path(), line.number()).orElse(null);
            if (function == null) {
                // The line is outside any C function. In a macro or a table, its probe is the code that uses it.
                return reachability.whyUnreachable(
                        HunkProbes.probeOfLine(hunks, line).instructions());
            }
            Optional<Reason> reason = reachability.whyUnreachable(function);
            // A function without a caller is normally exempt, but not if the series itself has added it as dead code.
            boolean hasNoCaller = reason.isPresent() && reason.get().kind() == Reason.Kind.NO_CALLER;
            return hasNoCaller && isNewAndUnused(function) ? Optional.empty() : reason;
        }

        /** Whether the series adds a function and never uses it, not even under an {@code #ifdef}. */
        private boolean isNewAndUnused(SourceFunction function) {
            // An __exit function never runs in a built-in driver, so it is no mistake that nothing calls it.
            if (function.signature().words().contains("__exit")) {
                return false;
            }
            String name = function.name();
            List<String> paths = hunks.stream()
                    .filter(HunkProbes::isInCOrAssembly)
                    .map(HunkProbes::path)
                    .distinct()
                    .toList();
            for (String path : paths) {
                boolean existedBefore = tree.unpatchedFile(path).words().contains(name);
                if (existedBefore || patchedFileUses(path, name)) {
                    return false;
                }
            }
            return true;
        }

        private boolean patchedFileUses(String path, String name) {
            return tree.patchedFile(path).units().stream().anyMatch(unit -> Reachability.usesName(unit, name));
        }
    }

    /** Finds the branch instructions of the conditions that a series has changed. */
    private static final class ChangedConditions {
        private static final Set<String> OPERATORS = Set.of("?", "&&", "||");
        private static final Pattern ASSERTION = Pattern.compile("\\w*(BUG|WARN)(_\\w+)?");

        private final PatchedTree tree;
        private final LineTable table;
        private final Set<SourceLine> conditionLines = new HashSet<>();
        private final BitSet conditionInstructions = new BitSet();

        ChangedConditions(PatchedTree tree, LineTable table) {
            this.tree = tree;
            this.table = table;
        }

        void add(String path, int line) {
            SourceFile file = tree.patchedFile(path);
            for (int index : file.unitIndexesOnLines(line, line).toArray()) {
                Unit unit = file.units().get(index);
                if (unit.is(Unit.Kind.CONTROL) || !Collections.disjoint(unit.words(), OPERATORS)) {
                    for (int number = unit.first(); number <= unit.last(); number++) {
                        conditionLines.add(new SourceLine(path, number));
                    }
                    table.instructions(path, unit.first(), unit.last()).forEach(conditionInstructions::set);
                }
            }
        }

        /**
         * Includes functions inlined into a condition, but no assertions: a correct kernel always takes those the same
         * way.
         */
        BitSet branches(SourceLookup sourceLookup) {
            BitSet branches = new BitSet();
            if (conditionInstructions.isEmpty()) {
                return branches;
            }
            // A branch's inline chain is its own source line, followed by the line of each inlined call around it.
            var inlineChainByBranch = sourceLookup.branchesInFunctionsContaining(conditionInstructions);
            inlineChainByBranch.forEach((branch, inlineChain) -> {
                boolean isInChangedCondition = !Collections.disjoint(inlineChain, conditionLines);
                if (isInChangedCondition && !hasAssertion(inlineChain.get(0))) {
                    branches.set(branch);
                }
            });
            return branches;
        }

        private boolean hasAssertion(SourceLine place) {
            String path = place.path();
            int line = place.number();
            return tree.compiledPaths().contains(path)
                    && tree.patchedFile(path).words(line, line).stream().anyMatch(ASSERTION.asMatchPredicate());
        }
    }
}
