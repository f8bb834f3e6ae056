package dev.pagetwin.checker.csource.wasm;

import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Inserts a probe of {@link LineProbes} wherever the debug directives of clang's assembly begin another C line. */
final class ProbeInserter {
    /** The directive {@code .file NUMBER "DIRECTORY" "NAME"}, which numbers a source file. */
    private static final Pattern FILE = Pattern.compile("\\t\\.file\\t(\\d+) \"([^\"]*)\" \"([^\"]*)\".*");
    /** The directive {@code .loc FILE LINE ...}, which gives the source of the instructions that follow. */
    private static final Pattern LOC = Pattern.compile("\\t\\.loc\\t(\\d+) (\\d+) .*");

    private static final Pattern INSTRUCTION = Pattern.compile("\\t[a-z].*");
    private static final Pattern LOOP = Pattern.compile("\\tloop\\b.*");

    /** The debug information always refers to the stack pointer, but clang declares it only if the code uses it. */
    private static final String DECLARATIONS = "\t.functype\tpt_at (i32) -> ()\n\t.globaltype\t__stack_pointer, i32\n";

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
