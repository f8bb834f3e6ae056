package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.CFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Inserts the probe {@code pt_enter(number)} at the start of each basic block. Probes go into the source text, because
 * the optimiser leaves no trace of an empty or inlined function in the assembly.
 */
final class ProbeTable {
    /** Matches a count such as {@code int nr ,}, with one space between tokens. Group 2 is its name. */
    private static final Pattern COUNT_PARAMETER =
            Pattern.compile("\\b(int|long|unsigned|size_t|u32|u64) (n|nr|nr_\\w+|num|num_\\w+|n?pages|count) [,)]");

    private final List<PatchedSources.Change> changes;

    private final Map<Path, List<ProbedFunction>> functionsByFile = new LinkedHashMap<>();

    ProbeTable(List<PatchedSources.Change> changes) {
        this.changes = changes;
    }

    /** A header's function gets probes only if the patch changes it, or if it uses one of {@code changedNames}. */
    void addFile(Path file, Set<String> changedNames) throws IOException {
        List<SourceFunction> functions = parseFunctions(file, CFile.textOf(file));
        BlockDiff diff = new BlockDiff(changes, file);
        List<BitSet> changedBlocks = diff.changedBlocksOf(functions);

        List<ProbedFunction> probedFunctions = new ArrayList<>();
        int nextProbe = probeCount();
        for (int i = 0; i < functions.size(); i++) {
            SourceFunction function = functions.get(i);
            boolean isChanged = diff.isChanged(function);
            // The coverage report covers all functions of a C file, but only the changed functions of a header.
            boolean isReported = isChanged || !file.toString().endsWith(".h");
            if (isReported || mentionsAny(function, changedNames)) {
                ProbedFunction probed = new ProbedFunction(
                        nextProbe,
                        file,
                        function,
                        isChanged,
                        isReported,
                        BlockSplitter.split(function),
                        changedBlocks.get(i),
                        countParameterOf(function));
                probedFunctions.add(probed);
                nextProbe += probed.probeCount();
            }
        }
        functionsByFile.putIfAbsent(file, probedFunctions);
    }

    private static List<SourceFunction> parseFunctions(Path file, String text) {
        return SourceFile.of(file.toString(), text).functions();
    }

    private static boolean mentionsAny(SourceFunction function, Set<String> names) {
        return function.units().stream().anyMatch(unit -> !Collections.disjoint(names, unit.words()));
    }

    /** The parameter that counts pages or PTEs. Null if there is none, or if the function is static. */
    private static @Nullable String countParameterOf(SourceFunction function) {
        // Drop the parameter list of a function pointer, so that its "nr" is not taken for this function's count.
        String signature = String.join(" ", function.signature().words()).replaceAll("\\) \\([^()]*\\)", ")");
        Matcher parameter = COUNT_PARAMETER.matcher(signature);
        boolean isStatic = function.isStatic();
        return !isStatic && parameter.find() ? parameter.group(2) : null;
    }

    /** Inserts the probes into the text of a registered file, or into an excerpt with the same line numbers. */
    String instrument(Path file, String text) {
        StringBuilder out = new StringBuilder(text);
        for (SourceFunction function : parseFunctions(file, text)) {
            for (ProbedFunction probed : functionsByFile.getOrDefault(file, List.of())) {
                if (probed.isSameAs(function)) {
                    insertProbes(probed, BlockSplitter.split(function), out, text.length());
                }
            }
        }
        // The #line directive makes the compiler report the user's file and line numbers.
        String name = file.toString().replace("\\", "\\\\").replace("\"", "\\\"");
        return "void pt_enter(unsigned);\n#line 1 \"" + name + "\"\n" + out;
    }

    private static void insertProbes(
            ProbedFunction probed, List<BasicBlock> blocks, StringBuilder text, int originalLength) {
        for (int index = 0; index < blocks.size(); index++) {
            BasicBlock block = blocks.get(index);
            // Positions refer to the original text, so shift them by the length of the earlier probes.
            int insertedSoFar = text.length() - originalLength;
            text.insert(block.precedingUnit().end() + insertedSoFar, block.textToInsert(probed.probeCall(index)));
        }
    }

    int probeCount() {
        return functions().mapToInt(ProbedFunction::probeCount).sum();
    }

    Stream<ProbedFunction> functions() {
        return functionsByFile.values().stream().flatMap(List::stream);
    }

    Set<Path> files() {
        return functionsByFile.keySet();
    }

    /**
     * Finds the {@link BasicBlock}s that a patch changes: those whose tokens no old block has, so layout and moves do
     * not count. Nor does a block that runs only with a {@code WARN} or {@code BUG}, which a passing test does not
     * reach.
     */
    private static final class BlockDiff {
        private final List<Integer> firstLinesOfChangedFunctions = new ArrayList<>();

        private final List<SourceFunction> oldFunctions = new ArrayList<>();

        private final List<List<String>> oldBlocks = new ArrayList<>();

        BlockDiff(List<PatchedSources.Change> changes, Path file) {
            for (PatchedSources.Change change : changes) {
                if (change.patchedCopy().equals(file)) {
                    for (SourceFunction function : change.changedFunctions()) {
                        firstLinesOfChangedFunctions.add(function.first());
                    }
                    oldFunctions.addAll(change.before().functions());
                    oldBlocks.addAll(change.oldBlocks());
                }
            }
        }

        boolean isChanged(SourceFunction function) {
            return firstLinesOfChangedFunctions.contains(function.first());
        }

        /** Takes all functions of the patched file, and returns for each the indexes of its changed blocks. */
        List<BitSet> changedBlocksOf(List<SourceFunction> functions) {
            // Each old block matches once. Unchanged functions go first, or a new block of the same text could pass as
            // old.
            List<List<String>> unmatchedOldBlocks = new ArrayList<>(oldBlocks);
            for (SourceFunction function : functions) {
                if (!isChanged(function)) {
                    BlockSplitter.split(function).forEach(block -> unmatchedOldBlocks.remove(block.tokens()));
                }
            }

            List<BitSet> changedByFunction = new ArrayList<>();
            for (SourceFunction function : functions) {
                BitSet changed = new BitSet();
                if (isChanged(function)) {
                    List<BasicBlock> blocks = BlockSplitter.split(function);
                    for (int i = 0; i < blocks.size(); i++) {
                        boolean existedBefore =
                                unmatchedOldBlocks.remove(blocks.get(i).tokens());
                        changed.set(i, !existedBefore && !blocks.get(i).runsOnlyWithWarnOrBug());
                    }
                    changed.or(blocksBeforeDeletions(function.name(), blocks));
                }
                changedByFunction.add(changed);
            }
            return changedByFunction;
        }

        /** A deleted block cannot run, so the block that used to lead to it counts as changed instead. */
        private BitSet blocksBeforeDeletions(String functionName, List<BasicBlock> newBlocks) {
            BitSet found = new BitSet();
            List<List<String>> newTokens =
                    newBlocks.stream().map(BasicBlock::tokens).toList();
            for (SourceFunction oldFunction : oldFunctions) {
                if (!oldFunction.name().equals(functionName)) {
                    continue;
                }
                List<BasicBlock> before = BlockSplitter.split(oldFunction);
                // Block 0 is the function's entry, to which no block leads.
                for (int i = 1; i < before.size(); i++) {
                    boolean isDeleted = !newTokens.contains(before.get(i).tokens());
                    // A deleted "if" needs no help: its condition was part of the previous block, which has therefore
                    // changed.
                    if (isDeleted && before.get(i).guard().isEmpty()) {
                        BasicBlock leading = BasicBlock.leadingTo(before, i);
                        int newIndex = newTokens.indexOf(leading.tokens());
                        if (newIndex >= 0 && !leading.runsOnlyWithWarnOrBug()) {
                            found.set(newIndex);
                        }
                    }
                }
            }
            return found;
        }
    }
}
