package dev.pagetwin.checker.linux.search.replay;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;

/**
 * A counterexample for a whole kernel. Its file has three parts, separated by lines of {@code ---}:
 *
 * <ol>
 *   <li>The header: the line {@code cex syscalls 1}, and the fields {@code kernel}, {@code pagesize} and
 *       {@code replay}. A field is a line with a key and a value.
 *   <li>The programs, each a {@code setup} line followed by numbered calls. They run in one boot. Usually there is only
 *       one.
 *   <li>The failure: the fields {@code oracle} (the check that found it), {@code failure}, {@code call} and
 *       {@code message}; {@code amount} for a leak; {@code value} for a wrong value, such as a tag or a result;
 *       and then lines of detail, each after a vertical bar.
 * </ol>
 *
 * @param pageSize in bytes
 * @param replay the constructor rebuilds this command from its options, so that a hostile file cannot smuggle shell
 *     commands into it
 */
public record KernelCex(String kernel, int pageSize, String replay, Finding finding) {
    static final String MAGIC = "cex syscalls 1";

    static final String SEPARATOR = "---";

    public KernelCex {
        replay = ReplayLine.sanitize(replay);
    }

    /** Tells this format from that of the Java model's counterexamples. */
    public static boolean recognizes(String text) {
        return text.startsWith("cex syscalls");
    }

    /** @throws BadInput if one of them is malformed */
    public List<Setting> settings() {
        return Setting.parse(ReplayLine.argumentsOf(replay, "--set"));
    }

    /** Returns a copy for sending to others, with placeholders for absolute host paths in the replay options. */
    public KernelCex withoutHostPaths() {
        return new KernelCex(kernel, pageSize, ReplayLine.withoutHostPaths(replay), finding);
    }

    /** For reports. The counterexample's file has no headings. */
    public static List<String> listingWithHeadings(Finding finding) {
        return listingWithHeadings(finding, listing(finding.program()));
    }

    public static List<String> listingWithHeadings(Finding finding, List<String> failingListing) {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < finding.earlier().size(); i++) {
            lines.addAll(headingLines(finding, i));
            lines.addAll(listing(finding.earlier().get(i)));
        }
        lines.addAll(headingLines(finding, finding.earlier().size()));
        lines.addAll(failingListing);
        return lines;
    }

    /** Empty for a single program, which needs no heading. */
    public static List<String> headingLines(Finding finding, int index) {
        if (finding.earlier().isEmpty()) {
            return List.of();
        }
        String role = index < finding.earlier().size()
                ? " shows no failure, but the last program needs it:"
                : " follows in the same boot, and fails:";
        return List.of("Program " + (index + 1) + role);
    }

    public static List<String> listing(Program program) {
        List<String> lines = new ArrayList<>(List.of("     " + program.setup()));
        int number = 1;
        for (Call call : program.calls()) {
            lines.add(String.format(Locale.ROOT, "%3d  %s", number++, call));
        }
        return lines;
    }

    public String print() {
        return print(listing(finding.program()));
    }

    public String print(List<String> failingListing) {
        Failure failure = finding.failure();
        List<String> lines = new ArrayList<>(
                List.of(MAGIC, "kernel    " + kernel, "pagesize  " + pageSize, "replay    " + replay, SEPARATOR));
        finding.earlier().forEach(program -> lines.addAll(listing(program)));
        lines.addAll(failingListing);
        lines.addAll(List.of(
                SEPARATOR,
                "oracle    " + Output.lowerCaseName(failure.source()),
                "failure   " + failure.title(),
                "call      " + failure.call(),
                "message   " + failure.message()));
        if (failure.kind() == Failure.Kind.LEAK) {
            lines.add("amount    " + failure.amount());
        }
        Violation.Mismatch mismatch = failure.mismatch();
        if (mismatch != null) {
            lines.add("value     " + printMismatch(mismatch));
        }
        failure.detailWithRaceStacks().lines().forEach(line -> lines.add("| " + line));
        return String.join("\n", lines) + "\n";
    }

    private static String printMismatch(Violation.Mismatch mismatch) {
        String allowed = mismatch.allowed().stream().map(String::valueOf).collect(Collectors.joining(","));
        return Output.lowerCaseName(mismatch.kind()) + " page=" + mismatch.page() + " granule=" + mismatch.granule()
                + " found=" + mismatch.found() + " allowed=" + allowed;
    }

    /** @throws BadInput with the file's name, the line, what was found and what was expected */
    public static KernelCex parse(String fileName, String text) {
        return parse(fileName, text.lines().toList(), IntUnaryOperator.identity());
    }

    /**
     * {@code toFileLineNumber} maps line numbers, which differ if the counterexample is embedded in a mail.
     *
     * @throws BadInput if the lines are malformed
     */
    public static KernelCex parse(String fileName, List<String> lines, IntUnaryOperator toFileLineNumber) {
        CexLineReader reader = new CexLineReader(lines);
        try {
            return new KernelCexParser(reader).parse();
        } catch (IllegalArgumentException e) {
            int line = toFileLineNumber.applyAsInt(reader.lineNumber());
            throw new BadInput(fileName + ":" + line + ": " + e.getMessage());
        }
    }
}
