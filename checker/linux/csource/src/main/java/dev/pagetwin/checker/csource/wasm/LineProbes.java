package dev.pagetwin.checker.csource.wasm;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Instruments clang's assembly output with a numbered probe per source line. Probes give each trap a line number
 * despite optimisation, and stop infinite loops with a step limit.
 */
public final class LineProbes {
    /** The limit on lines and loop iterations per call into C. */
    public static final int STEPS = 100_000;

    private static final Pattern FILE = Pattern.compile("\\t\\.file\\t(\\d+) \"([^\"]*)\" \"([^\"]*)\".*");
    private static final Pattern LINE = Pattern.compile("\\t\\.loc\\t(\\d+) (\\d+) .*");
    private static final Pattern INSTRUCTION = Pattern.compile("\\t[a-z].*");
    private static final Pattern LOOP = Pattern.compile("\\tloop\\b.*");

    /** Debug information refers to the stack pointer, but clang declares its type only if code uses it. */
    private static final String HEAD = "\t.functype\tpt_at (i32) -> ()\n\t.globaltype\t__stack_pointer, i32\n";

    private final List<String> names = new ArrayList<>();
    private final List<Integer> starts = new ArrayList<>(List.of(1));

    /**
     * The C source of the probe runtime. Compile it uninstrumented and link it last, so that its globals follow the
     * user's. Probe 0 counts a step without recording a line.
     *
     * @param blocks the number of coverage probes; each calls the host until the host has counted it
     */
    public String counter(int blocks) {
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
        return starts.get(starts.size() - 1);
    }

    /** A probe's location, such as {@code mteswap.c:57}; empty for 0. */
    public String place(int number) {
        int file = names.size() - 1;
        while (file >= 0 && starts.get(file) > number) {
            file--;
        }
        return file < 0 || number == 0 ? "" : names.get(file) + ":" + (number - starts.get(file) + 1);
    }

    /**
     * Inserts probes into assembly.
     *
     * @param assembly output of {@code clang -S -g}
     * @param source the C file; lines from headers get no probes
     * @param count the number of lines in the file
     */
    public String mark(String assembly, Path source, int count) {
        int start = size();
        names.add(String.valueOf(source.getFileName()));
        starts.add(start + count);
        StringBuilder marked = new StringBuilder(HEAD);
        String number = "";
        int now = 0;
        int pendingLine = -1;
        for (String line : assembly.split("\n", -1)) {
            Matcher file = FILE.matcher(line);
            Matcher loc = LINE.matcher(line);
            if (file.matches() && isSameFile(source, file)) {
                number = String.valueOf(file.group(1));
            } else if (loc.matches() && number.equals(loc.group(1)) && !"0".equals(loc.group(2))) {
                int next = start + Integer.parseInt(String.valueOf(loc.group(2))) - 1;
                if (next != now) {
                    pendingLine = next;
                }
                now = next;
            } else if (pendingLine >= 0 && INSTRUCTION.matcher(line).matches()) {
                marked.append(call(pendingLine));
                pendingLine = -1;
            }
            marked.append(line).append('\n');
            if (LOOP.matcher(line).matches()) {
                marked.append(call(now));
            }
            if (line.equals("\tend_function")) {
                now = 0;
                pendingLine = -1;
            }
        }
        return marked.toString();
    }

    /** clang may split a path into directory and file name at any separator. */
    private static boolean isSameFile(Path source, Matcher file) {
        Path named = Path.of(String.valueOf(file.group(2))).resolve(String.valueOf(file.group(3)));
        return named.normalize().equals(source.toAbsolutePath().normalize());
    }

    private static String call(int number) {
        return "\ti32.const\t" + number + "\n\tcall\tpt_at\n";
    }
}
