package dev.pagetwin.checker.csource.wasm;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Instruments C code, so that pagetwin can tell which source lines run. It inserts a <em>probe</em>, a call of
 * {@code pt_at(number)}, for each line into the WebAssembly assembly that clang has produced.
 *
 * <p>The number identifies the line. The lines of all files are numbered consecutively from 1: if the first file has
 * 100 lines, line 1 of the second file has the number 101. A probe does three things:
 *
 * <ul>
 *   <li>It stores its number in {@code pt_line}, so that a crash has a location even in optimised code.
 *   <li>It marks its line as executed in the array {@code pt_ran}.
 *   <li>It counts one <em>step</em> off {@code pt_steps}, and traps at 0. This stops infinite loops.
 * </ul>
 */
public final class LineProbes {
    /** The most steps (executed lines and loop iterations) that one call from Java into C may take. */
    public static final int STEP_LIMIT = 100_000;

    /** The number of a probe that only counts a step, and records no line. */
    static final int NO_LINE = 0;

    private final List<String> fileNames = new ArrayList<>();
    /** The probe number of line 1 of each file in {@link #fileNames}, followed by the next unused number. */
    private final List<Integer> firstProbes = new ArrayList<>(List.of(1));

    /**
     * The C source of the functions that the probes call. Compile it without probes, and link it last, so that its
     * globals follow the user's.
     *
     * <p>The source also has {@code pt_enter(id)}, which is no line probe. The coverage report has it called at the
     * start of each basic block, and it passes the block's id on to Java, through {@code pt_called}. If Java answers 1,
     * the block is not reported again. These answers are stored in {@code pt_ran} too, after the lines' flags.
     *
     * @param blocks the number of ids that {@code pt_enter} must accept
     */
    public String runtimeSource(int blocks) {
        return """
                unsigned pt_steps;
                unsigned pt_line;
                unsigned char pt_ran[%d];
                void pt_at(unsigned line)
                {
                    if (line) {
                        pt_line = line;
                        pt_ran[line] = 1;
                    }
                    if (!--pt_steps)
                        __builtin_trap();
                }
                int pt_called(unsigned id);
                void pt_enter(unsigned id)
                {
                    unsigned char *counted = pt_ran + %d;

                    if (!counted[id])
                        counted[id] = pt_called(id);
                }
                """.formatted(size() + blocks, size());
    }

    /** The highest probe number plus one. */
    public int size() {
        return firstProbes.getLast();
    }

    /** A probe's location, such as {@code mteswap.c:57}; empty for {@link #NO_LINE}. */
    public String locationOf(int number) {
        // Find the last file that starts at or before this number.
        int file = fileNames.size() - 1;
        while (file >= 0 && firstProbes.get(file) > number) {
            file--;
        }
        if (file < 0 || number == NO_LINE) {
            return "";
        }
        int lineInFile = number - firstProbes.get(file) + 1;
        return fileNames.get(file) + ":" + lineInFile;
    }

    /**
     * Inserts probes into assembly.
     *
     * @param assembly output of {@code clang -S -g}
     * @param source the C file; lines from headers get no probes
     * @param lineCount the number of lines in the file
     */
    public String insertProbes(String assembly, Path source, int lineCount) {
        int probeOfFirstLine = size();
        fileNames.add(String.valueOf(source.getFileName()));
        firstProbes.add(probeOfFirstLine + lineCount);
        return ProbeInserter.insertInto(assembly, source, probeOfFirstLine);
    }
}
