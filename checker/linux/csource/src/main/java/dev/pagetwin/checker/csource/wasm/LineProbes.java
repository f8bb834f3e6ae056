package dev.pagetwin.checker.csource.wasm;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Inserts {@code pt_at(number)} for each source line into clang's assembly. The lines of all files are numbered
 * consecutively from 1. A probe sets {@code pt_line}, so that a crash has a location even in optimised code, marks the
 * line in {@code pt_ran}, and counts down {@code pt_steps}, to trap an infinite loop.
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
     * The C source behind the probes. Compile it without probes, and link it last, so that its globals follow the
     * user's. Its {@code pt_enter(id)} reports each of {@code blocks} basic blocks to {@code pt_called}, until Java
     * answers 1. Those answers are in {@code pt_ran} too, after the lines' flags.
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

    public int size() {
        return firstProbes.getLast();
    }

    /** A probe's location, such as {@code mteswap.c:57}; empty for {@link #NO_LINE}. */
    public String locationOf(int number) {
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

    /** {@code assembly} is the output of {@code clang -S -g}. Lines from headers get no probes. */
    public String insertProbes(String assembly, Path source, int lineCount) {
        int probeOfFirstLine = size();
        fileNames.add(String.valueOf(source.getFileName()));
        firstProbes.add(probeOfFirstLine + lineCount);
        return ProbeInserter.insertInto(assembly, source, probeOfFirstLine);
    }
}
