package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.csource.text.CFile;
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
 * Prepares the user's C files for measuring coverage, on behalf of {@link SourceCoverage}. It numbers their basic
 * blocks, and inserts a <em>probe</em> at the start of each: the call {@code pt_enter(number)}, which records that the
 * block ran.
 *
 * <p>It also marks the blocks that the user's patch changes, since those must run for the patch to count as tested.
 * Blocks are compared by their tokens, so layout does not matter.
 *
 * <p>Probes go into the source text, because the optimiser leaves no trace of an empty or inlined function in the
 * assembly.
 */
final class ProbeTable {
    /**
     * Matches a parameter that is a count, such as {@code int nr ,} (one space between tokens). Group 2 is its name.
     */
    private static final Pattern COUNT_PARAMETER =
            Pattern.compile("\\b(int|long|unsigned|size_t|u32|u64) (n|nr|nr_\\w+|num|num_\\w+|n?pages|count) [,)]");

    private final List<PatchedSources.Change> changes;

    private final Map<Path, List<ProbedFunction>> functionsByFile = new LinkedHashMap<>();

    ProbeTable(List<PatchedSources.Change> changes) {
        this.changes = changes;
    }

    /**
     * Registers a file, and gives probe numbers to its functions. A function in a header gets probes only if the patch
     * changes it, or if it uses a changed definition.
     *
     * @param changedNames the macros, constants and variables that the patch changes
     */
    void addFile(Path file, Set<String> changedNames) throws IOException {
        List<PatchedSources.Change> changesOfFile = changes.stream()
                .filter(change -> change.patchedCopy().equals(file))
                .toList();
        List<Integer> firstLinesOfChangedFunctions = new ArrayList<>();
        // The tokens of each block before the patch. A block is removed from this list when it is found in the new
        // text.
        List<List<String>> unmatchedOldBlocks = new ArrayList<>();
        for (PatchedSources.Change change : changesOfFile) {
            change.changedFunctions().forEach(function -> firstLinesOfChangedFunctions.add(function.first()));
            unmatchedOldBlocks.addAll(change.oldBlocks());
        }

        List<ProbedFunction> probedFunctions = new ArrayList<>();
        int nextProbe = probeCount();
        for (SourceFunction function : parseFunctions(file, CFile.textOf(file))) {
            boolean isChanged = firstLinesOfChangedFunctions.contains(function.first());
            // The coverage report covers all functions of a C file, but only the changed functions of a header.
            boolean isReported = isChanged || !file.toString().endsWith(".h");
            List<BasicBlock> blocks = BasicBlock.of(function);
            if (isReported || mentionsAny(function, changedNames)) {
                ProbedFunction probed = new ProbedFunction(
                        nextProbe,
                        file,
                        function,
                        isChanged,
                        isReported,
                        blocks,
                        /* changedBlocks= */ new BitSet(),
                        countParameterOf(function));
                probedFunctions.add(probed);
                nextProbe += probed.probeCount();
            }
            if (!isChanged) {
                // Match the blocks of an unchanged function first. Otherwise a new block elsewhere could match one of
                // them by having the same text, and be mistaken for old code.
                blocks.forEach(block -> unmatchedOldBlocks.remove(block.tokens()));
            }
        }

        for (ProbedFunction probed : probedFunctions) {
            if (probed.isChanged()) {
                markChangedBlocks(probed, unmatchedOldBlocks);
                changesOfFile.forEach(change -> markDeletions(probed, change.before()));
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

    /**
     * The name of the parameter that counts pages or PTEs. An extra probe records whether that count was ever above 1.
     * Null if there is no such parameter, or if the function is static.
     */
    private static @Nullable String countParameterOf(SourceFunction function) {
        // A parameter may be a function pointer, as in "void (*fn) (int nr)". Drop its own parameter list, so that its
        // "nr" is not mistaken for a count of this function.
        String signature = String.join(" ", function.signature().words()).replaceAll("\\) \\([^()]*\\)", ")");
        Matcher parameter = COUNT_PARAMETER.matcher(signature);
        boolean isStatic = function.local();
        return !isStatic && parameter.find() ? parameter.group(2) : null;
    }

    /**
     * Marks a block as changed if no block of {@code oldBlocks} has the same tokens. So a block that was only moved is
     * not marked. Each old block can match only once. A block that runs only with a {@code WARN} or {@code BUG} is
     * never marked, since no passing test reaches it.
     */
    private static void markChangedBlocks(ProbedFunction probed, List<List<String>> oldBlocks) {
        for (int i = 0; i < probed.blocks().size(); i++) {
            BasicBlock block = probed.blocks().get(i);
            boolean existedBefore = oldBlocks.remove(block.tokens());
            probed.changedBlocks().set(i, !existedBefore && !block.followsAssertion());
        }
    }

    /**
     * Handles the blocks that the patch deletes from a function. A deleted block cannot run, so the block that used to
     * lead to it is marked as changed instead. The deletion then counts as tested once that block has run.
     */
    private static void markDeletions(ProbedFunction probed, SourceFile before) {
        List<List<String>> currentBlocks =
                probed.blocks().stream().map(BasicBlock::tokens).toList();
        for (SourceFunction function : before.functions()) {
            if (!function.name().equals(probed.function().name())) {
                continue;
            }
            List<BasicBlock> oldBlocks = BasicBlock.of(function);
            // Block 0 is the function's entry, to which no block leads.
            for (int index = 1; index < oldBlocks.size(); index++) {
                BasicBlock block = oldBlocks.get(index);
                // Skip a block with a guard: a condition or label in front of it. A deleted "if" needs no help here,
                // because its condition was part of the previous block, which has therefore changed.
                boolean isDeleted = !currentBlocks.contains(block.tokens());
                if (isDeleted && block.guard().isEmpty()) {
                    BasicBlock leading = BasicBlock.leadingTo(oldBlocks, index);
                    int currentIndexOfLeading = currentBlocks.indexOf(leading.tokens());
                    if (currentIndexOfLeading >= 0 && !leading.followsAssertion()) {
                        probed.changedBlocks().set(currentIndexOfLeading);
                    }
                }
            }
        }
    }

    /** Inserts the probes into the text of a registered file, or into an excerpt with the same line numbers. */
    String instrument(Path file, String text) {
        StringBuilder out = new StringBuilder(text);
        for (SourceFunction function : parseFunctions(file, text)) {
            for (ProbedFunction probed : functionsByFile.getOrDefault(file, List.of())) {
                if (probed.isSameAs(function)) {
                    insertProbes(probed, BasicBlock.of(function), out, text.length());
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

    /** All functions with probes, in the order of their registration. */
    Stream<ProbedFunction> functions() {
        return functionsByFile.values().stream().flatMap(List::stream);
    }

    /** The registered files. */
    Set<Path> files() {
        return functionsByFile.keySet();
    }
}
