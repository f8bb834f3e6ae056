package dev.pagetwin.checker.csource.wasm;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

    /** The directive {@code .file NUMBER "DIRECTORY" "NAME"}, which numbers a source file. */
    private static final Pattern FILE = Pattern.compile("\\t\\.file\\t(\\d+) \"([^\"]*)\" \"([^\"]*)\".*");
    /** The directive {@code .loc FILE LINE ...}, which gives the source of the instructions that follow. */
    private static final Pattern LINE = Pattern.compile("\\t\\.loc\\t(\\d+) (\\d+) .*");

    private static final Pattern INSTRUCTION = Pattern.compile("\\t[a-z].*");
    private static final Pattern LOOP = Pattern.compile("\\tloop\\b.*");

    /**
     * Goes before the assembly. It declares {@code pt_at} and the stack pointer. The debug information always refers to
     * the stack pointer, but clang declares it only if the code uses it.
     */
    private static final String DECLARATIONS = "\t.functype\tpt_at (i32) -> ()\n\t.globaltype\t__stack_pointer, i32\n";

    /** The number of a probe that only counts a step, and records no line. */
    private static final int NO_LINE = 0;

    /** In place of a probe number: there is no probe to insert. */
    private static final int NO_PROBE = -1;

    private final List<String> fileNames = new ArrayList<>();
    /** The probe number of line 1 of each file in {@link #fileNames}, followed by the next unused number. */
    private final List<Integer> firstProbes = new ArrayList<>(List.of(1));

    /**
     * The C source of the functions that the probes call. Compile it without probes, and link it last, so that its
     * globals follow the user's.
     *
     * <p>The source also has {@code pt_enter(id)}, which is for coverage. Another class inserts a call of it at the
     * start of each basic block. It reports the block to Java by calling {@code pt_called}. Once Java has answered that
     * the block is counted, a flag prevents further reports. These flags are in {@code pt_ran}, after those of the
     * lines.
     *
     * @param blocks the number of basic blocks that call {@code pt_enter}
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
        StringBuilder marked = new StringBuilder(DECLARATIONS);
        // The number that the assembly gives to the C file; empty until its .file directive is seen.
        String fileNumber = "";
        // The probe number of the C line that the assembly is in.
        int currentProbe = NO_LINE;
        // The probe to insert before the next instruction.
        int pendingProbe = NO_PROBE;
        for (String line : assembly.split("\n", -1)) {
            Matcher file = FILE.matcher(line);
            Matcher loc = LINE.matcher(line);
            if (file.matches() && isSameFile(source, file)) {
                fileNumber = String.valueOf(file.group(1));
            } else if (loc.matches() && fileNumber.equals(loc.group(1)) && !"0".equals(loc.group(2))) {
                // The next instructions belong to a line of the C file. (Line 0 would mean that they have no line.)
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
