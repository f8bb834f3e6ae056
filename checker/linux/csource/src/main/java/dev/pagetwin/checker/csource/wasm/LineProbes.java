package dev.pagetwin.checker.csource.wasm;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Inserts a probe for each source line into clang's WebAssembly assembly. A probe is a call of {@code pt_at(number)}.
 *
 * <p>The probes record the current line, so that a crash has a location despite optimisation. They also mark the lines
 * that ran, and count down a step limit that stops infinite loops. The lines of all files are numbered consecutively
 * from 1.
 */
public final class LineProbes {
    /** The limit on lines and loop iterations per call into C. */
    public static final int STEP_LIMIT = 100_000;

    /** The directive {@code .file NUMBER "DIRECTORY" "NAME"}, which numbers a source file. */
    private static final Pattern FILE = Pattern.compile("\\t\\.file\\t(\\d+) \"([^\"]*)\" \"([^\"]*)\".*");
    /** The directive {@code .loc FILE LINE ...}, which gives the source of the instructions that follow. */
    private static final Pattern LINE = Pattern.compile("\\t\\.loc\\t(\\d+) (\\d+) .*");

    private static final Pattern INSTRUCTION = Pattern.compile("\\t[a-z].*");
    private static final Pattern LOOP = Pattern.compile("\\tloop\\b.*");

    /** Debug information refers to the stack pointer, but clang declares its type only if code uses it. */
    private static final String DECLARATIONS = "\t.functype\tpt_at (i32) -> ()\n\t.globaltype\t__stack_pointer, i32\n";

    /** The probe that counts a step, but belongs to no line. */
    private static final int NO_LINE = 0;

    /** Stands for no probe at all. */
    private static final int NO_PROBE = -1;

    private final List<String> fileNames = new ArrayList<>();
    /** The probe number of line 1 of each file in {@link #fileNames}, followed by the next unused number. */
    private final List<Integer> firstProbes = new ArrayList<>(List.of(1));

    /**
     * The C source of the probe runtime. Compile it uninstrumented and link it last, so that its globals follow the
     * user's. Probe 0 counts a step without recording a line.
     *
     * @param blocks the number of basic blocks with a coverage probe ({@code pt_enter}). Each of these probes calls
     *     Java ({@code pt_called}) until Java has counted the block. Their flags follow the line flags in
     *     {@code pt_ran}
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
        return firstProbes.get(firstProbes.size() - 1);
    }

    /** A probe's location, such as {@code mteswap.c:57}; empty for {@link #NO_LINE}. */
    public String locationOf(int number) {
        int file = fileNames.size() - 1;
        while (file >= 0 && firstProbes.get(file) > number) {
            file--;
        }
        return file < 0 || number == NO_LINE ? "" : fileNames.get(file) + ":" + (number - firstProbes.get(file) + 1);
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
        StringBuilder marked = new StringBuilder(DECLARATIONS);
        // The number that the assembly gives to the C file; empty until its .file directive is seen.
        String fileNumber = "";
        int currentProbe = NO_LINE;
        // The probe to insert before the next instruction.
        int pendingProbe = NO_PROBE;
        for (String line : assembly.split("\n", -1)) {
            Matcher file = FILE.matcher(line);
            Matcher loc = LINE.matcher(line);
            if (file.matches() && isSameFile(source, file)) {
                fileNumber = String.valueOf(file.group(1));
            } else if (loc.matches() && fileNumber.equals(loc.group(1)) && !"0".equals(loc.group(2))) {
                // A line of the C file. Line 0, which was excluded above, marks code without a source line.
                int probe = probeOfFirstLine + Integer.parseInt(String.valueOf(loc.group(2))) - 1;
                if (probe != currentProbe) {
                    pendingProbe = probe;
                }
                currentProbe = probe;
            } else if (pendingProbe != NO_PROBE && INSTRUCTION.matcher(line).matches()) {
                marked.append(probeCall(pendingProbe));
                pendingProbe = NO_PROBE;
            }
            marked.append(line).append('\n');
            if (LOOP.matcher(line).matches()) {
                // Each iteration counts as a step, even if the loop stays on one line.
                marked.append(probeCall(currentProbe));
            }
            if (line.equals("\tend_function")) {
                currentProbe = NO_LINE;
                pendingProbe = NO_PROBE;
            }
        }
        return marked.toString();
    }

    /** Whether a {@code .file} directive names the source. clang may split the path at any slash. */
    private static boolean isSameFile(Path source, Matcher file) {
        Path named = Path.of(String.valueOf(file.group(2))).resolve(String.valueOf(file.group(3)));
        return named.normalize().equals(source.toAbsolutePath().normalize());
    }

    private static String probeCall(int number) {
        return "\ti32.const\t" + number + "\n\tcall\tpt_at\n";
    }
}
