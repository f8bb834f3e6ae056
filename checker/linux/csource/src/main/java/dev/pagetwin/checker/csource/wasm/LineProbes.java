package dev.pagetwin.checker.csource.wasm;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

    /** Inserts a probe of {@link LineProbes} wherever the debug directives of clang's assembly begin another C line. */
    private static final class ProbeInserter {
        /** The directive {@code .file NUMBER "DIRECTORY" "NAME"}, which numbers a source file. */
        private static final Pattern FILE = Pattern.compile("\\t\\.file\\t(\\d+) \"([^\"]*)\" \"([^\"]*)\".*");
        /** The directive {@code .loc FILE LINE ...}, which gives the source of the instructions that follow. */
        private static final Pattern LOC = Pattern.compile("\\t\\.loc\\t(\\d+) (\\d+) .*");

        private static final Pattern INSTRUCTION = Pattern.compile("\\t[a-z].*");
        private static final Pattern LOOP = Pattern.compile("\\tloop\\b.*");

        /** The debug information always refers to the stack pointer, but clang declares it only if the code uses it. */
        private static final String DECLARATIONS =
                "\t.functype\tpt_at (i32) -> ()\n\t.globaltype\t__stack_pointer, i32\n";

        private final Path source;
        private final int probeOfFirstLine;
        private final StringBuilder output = new StringBuilder(DECLARATIONS);

        private String fileNumber = "";

        private int currentProbe = LineProbes.NO_LINE;

        private boolean needsProbe;

        private ProbeInserter(Path source, int probeOfFirstLine) {
            this.source = source;
            this.probeOfFirstLine = probeOfFirstLine;
        }

        static String insertInto(String assembly, Path source, int probeOfFirstLine) {
            ProbeInserter inserter = new ProbeInserter(source, probeOfFirstLine);
            for (String line : assembly.split("\n", -1)) {
                inserter.readDirective(line);
                inserter.copy(line);
            }
            return inserter.output.toString();
        }

        private void readDirective(String line) {
            Matcher file = FILE.matcher(line);
            if (file.matches() && namesSource(file)) {
                fileNumber = String.valueOf(file.group(1));
            }
            Matcher loc = LOC.matcher(line);
            // Line 0 would mean that the next instructions come from no particular line.
            if (loc.matches() && fileNumber.equals(loc.group(1)) && !"0".equals(loc.group(2))) {
                int probe = probeOfFirstLine + Integer.parseInt(String.valueOf(loc.group(2))) - 1;
                if (probe != currentProbe) {
                    currentProbe = probe;
                    needsProbe = true;
                }
            }
        }

        /** Whether a {@code .file} directive names the source. clang may split the path at any slash. */
        private boolean namesSource(Matcher file) {
            Path named = Path.of(String.valueOf(file.group(2))).resolve(String.valueOf(file.group(3)));
            return named.normalize().equals(source.toAbsolutePath().normalize());
        }

        private void copy(String line) {
            if (needsProbe && INSTRUCTION.matcher(line).matches()) {
                appendProbe();
                needsProbe = false;
            }
            output.append(line).append('\n');
            if (LOOP.matcher(line).matches()) {
                // Probes also stop infinite loops, so each iteration gets one, even within a line.
                appendProbe();
            }
            if (line.equals("\tend_function")) {
                currentProbe = LineProbes.NO_LINE;
                needsProbe = false;
            }
        }

        private void appendProbe() {
            output.append("\ti32.const\t").append(currentProbe).append("\n\tcall\tpt_at\n");
        }
    }
}
