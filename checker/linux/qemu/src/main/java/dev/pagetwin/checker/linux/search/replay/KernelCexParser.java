package dev.pagetwin.checker.linux.search.replay;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.oracle.CounterFileRemark;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.wording.Headlines;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Parses a counterexample file into a {@link KernelCex}. The file has three parts, separated by lines of {@code ---}:
 * a header, one or more programs of system calls, and a description of how the kernel failed. The header and the
 * failure consist of <em>fields</em>, which are lines with a key and a value. Each program is a {@code setup} line with
 * its settings, followed by numbered calls.
 *
 * <p>A file may come from anyone, so all of it is checked. On an error the parser throws
 * {@link IllegalArgumentException}, and {@link #lineNumber} then tells the faulty line.
 */
final class KernelCexParser {
    private static final List<String> PAGE_SIZES = List.of("4096", "16384", "65536");

    /**
     * The field {@code value}, which describes a wrong read, such as {@code wrong_tags page=3 granule=0 found=0
     * allowed=5,7}. A granule is the 16 bytes that share one MTE tag. The limits on digits keep the numbers from
     * overflowing.
     */
    private static final Pattern MISMATCH = Pattern.compile(
            "(\\S+) page=(\\d{1,4}) granule=(\\d{1,3}) found=(-?\\d{1,18}) allowed=(-?\\d{1,18}(?:,-?\\d{1,18}){0,255})");

    private static final int MAX_LEAK_AMOUNT = 999_999_999;

    /** A regex for the number before a call, such as the 12 in {@code 12  mmap}. */
    private static final String CALL_NUMBER = "^\\s*\\d+";

    /** A regex for the vertical bar before a line of detail. */
    private static final String DETAIL_PREFIX = "^\\| ?";

    private final List<String> lines;

    private int linesRead;

    KernelCexParser(List<String> lines) {
        this.lines = lines;
    }

    /** Reads the whole file. */
    KernelCex parse() {
        expect(KernelCex.MAGIC);
        String kernel = readField("kernel");
        int pageSize = readPageSize();
        String replay = readField("replay");
        expect(KernelCex.SEPARATOR);

        List<Program> earlierPrograms = new ArrayList<>();
        Program lastProgram = readProgram(/* before= */ null);
        while (!isAtEndOfPart()) {
            earlierPrograms.add(lastProgram);
            lastProgram = readProgram(lastProgram);
        }
        expect(KernelCex.SEPARATOR);

        Finding finding = new Finding(earlierPrograms, lastProgram, readFailure(lastProgram));
        return new KernelCex(kernel, pageSize, replay, finding);
    }

    /** The number of the line that was read last, counted from 1. */
    int lineNumber() {
        return linesRead;
    }

    private int readPageSize() {
        String text = readField("pagesize");
        if (!PAGE_SIZES.contains(text)) {
            throw new IllegalArgumentException(
                    "found " + text + ", expected a page size of arm64: " + String.join(", ", PAGE_SIZES));
        }
        return Integer.parseInt(text);
    }

    /**
     * Reads a setup and its calls.
     *
     * @param before the program that runs before this one, or null
     */
    private Program readProgram(@Nullable Program before) {
        String setupText = peek();
        linesRead++;
        int setupLine = linesRead;
        Call setup = Program.parse(setupText).setup();
        // All programs run in one boot, so they must agree on the settings that are fixed at boot.
        if (before != null && !Runner.bootSetup(setup).equals(Runner.bootSetup(before.setup()))) {
            throw new IllegalArgumentException(
                    "found " + setup + ", expected cpus, kmem and ram as in the first setup");
        }
        // The calls go on until the end of the part, or until the setup line of the next program.
        List<Call> calls = new ArrayList<>();
        while (!isAtEndOfPart() && !peek().strip().startsWith(CallType.SETUP.text())) {
            String numberedCall = lines.get(linesRead++);
            calls.add(Call.parse(numberedCall.replaceFirst(CALL_NUMBER, "")));
        }
        Program program = new Program(setup, calls);
        requireDefined(program, setupLine);
        return program;
    }

    /**
     * Throws if a call makes no sense for the VMAs that exist at that point, according to pagetwin's specification of
     * the system calls. {@code setupLine} is the line number of the program's setup.
     */
    private void requireDefined(Program program, int setupLine) {
        int lastCheckedLine = setupLine;
        Memory memory = Memory.initial(program.setup());
        // A step is one call, or several calls that race.
        for (Step step : program.steps()) {
            // Predict the VMAs after the step. The result is null if the specification does not define the step.
            memory = step.predictVmas(memory);
            if (memory == null) {
                // Move back, so that the error names the line of the step's first call.
                linesRead = lastCheckedLine + 1;
                throw new IllegalArgumentException(
                        "found " + step.first() + ", expected a call that is defined for the VMAs at this point");
            }
            lastCheckedLine += step.calls().size();
        }
    }

    /** Reads the last part of the file, which describes how {@code program} failed. */
    private Failure readFailure(Program program) {
        // The field "oracle" names the check that found the failure.
        Failure.Source source = parseEnum(Failure.Source.values(), readField("oracle"));
        // The title of a crash may name the task that crashed. Remove that name.
        String title = Headlines.withoutTask(readField("failure"));
        // A title encodes three parts of a Failure: kind, subject and rule. Only these are taken from parsedTitle.
        Failure parsedTitle = Failure.parseTitle(source, title);
        int call = readNumber("call", program.calls().size());
        String message = readField("message");
        int amount = source == Failure.Source.LEAK ? readNumber("amount", MAX_LEAK_AMOUNT) : 0;
        // Call number 0 means that the failure showed before or after the calls, so no read was wrong.
        boolean hasWrongRead = call > 0 && peek().startsWith("value");
        Violation.Mismatch mismatch = hasWrongRead ? parseMismatch(readField("value")) : null;
        List<String> detailLines = readDetailLines();
        // The detail may end in a section with the stacks of racing calls.
        int raceSectionIndex = detailLines.indexOf(Failure.RACE_SECTION);
        String detail =
                String.join("\n", raceSectionIndex < 0 ? detailLines : detailLines.subList(0, raceSectionIndex));
        List<String> raceStacks = raceSectionIndex < 0
                ? List.of()
                : List.copyOf(detailLines.subList(raceSectionIndex + 1, detailLines.size()));
        return new Failure(
                parsedTitle.kind(),
                parsedTitle.subject(),
                call,
                message,
                detail,
                mismatch,
                amount,
                raceStacks,
                parsedTitle.rule(),
                // If the kernel crashed while a file of counters was read, the message names that file.
                CounterFileRemark.pathIn(message));
    }

    /** Reads all remaining lines, which must start with a vertical bar. Returns them without the bar. */
    private List<String> readDetailLines() {
        List<String> detailLines = new ArrayList<>();
        while (linesRead < lines.size()) {
            String line = peek();
            expect("|");
            detailLines.add(line.replaceFirst(DETAIL_PREFIX, ""));
        }
        return detailLines;
    }

    private static Violation.Mismatch parseMismatch(String text) {
        if (!MISMATCH.matcher(text).matches()) {
            throw new IllegalArgumentException("found " + text + ", expected KIND page=N granule=N found=N allowed=N");
        }
        // "wrong_tags page=3 granule=0 found=0 allowed=5,7" splits into "wrong_tags", "3", "0", "0" and "5,7".
        String[] parts = text.split(" \\w+=");
        Violation.Kind kind = parseEnum(Violation.Kind.values(), parts[0]);
        int page = Arg.VA.parse(parts[1]);
        int granule = Arg.GRANULE.parse(parts[2]);
        long found = Long.parseLong(parts[3]);
        List<Long> allowed = Stream.of(parts[4].split(",")).map(Long::valueOf).toList();
        return new Violation.Mismatch(kind, page, granule, found, allowed);
    }

    /** Reads a field whose value is a number from 0 to {@code max}. */
    private int readNumber(String key, int max) {
        String text = readField(key);
        if (!text.matches("\\d{1,9}") || Integer.parseInt(text) > max) {
            throw new IllegalArgumentException("found " + text + ", expected 0 to " + max);
        }
        return Integer.parseInt(text);
    }

    /** Reads a line that must start with a key, and returns the rest. */
    private String readField(String key) {
        String text = peek();
        linesRead++;
        // The key must be a whole word. The space after the text lets a line match that has only the key.
        if (!(text + " ").startsWith(key + " ")) {
            throw new IllegalArgumentException("found " + text + ", expected " + key);
        }
        return text.substring(key.length()).strip();
    }

    /** Reads a line that must start with a marker, and ignores the rest of the line. */
    private void expect(String marker) {
        readField(marker);
    }

    /** Whether the next line is a separator, or there is none. */
    private boolean isAtEndOfPart() {
        return linesRead >= lines.size() || peek().equals(KernelCex.SEPARATOR);
    }

    /** Returns the next line without reading it. After the last line, returns words that suit an error message. */
    private String peek() {
        return linesRead < lines.size() ? lines.get(linesRead) : "the end of the file";
    }

    private static <E extends Enum<E>> E parseEnum(E[] values, String text) {
        List<String> names = Stream.of(values).map(Output::lowerCaseName).toList();
        if (!names.contains(text)) {
            throw new IllegalArgumentException("found " + text + ", expected " + String.join(", ", names));
        }
        return values[names.indexOf(text)];
    }
}
