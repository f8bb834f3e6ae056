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
}
