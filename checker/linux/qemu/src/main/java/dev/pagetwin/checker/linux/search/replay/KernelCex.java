package dev.pagetwin.checker.linux.search.replay;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Headlines;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntUnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A counterexample for a whole kernel: programs of system calls, and how a kernel failed on the last of them. This
 * class prints and parses the file, which has three parts, separated by lines of {@code ---}:
 *
 * <ol>
 *   <li>The header: the line {@code cex syscalls 1}, and the fields {@code kernel}, {@code pagesize} and
 *       {@code replay}.
 *   <li>The programs, each a {@code setup} line followed by numbered calls. They run in one boot.
 *   <li>The failure: the fields {@code oracle}, {@code failure}, {@code call} and {@code message}; {@code amount} for a
 *       leak; {@code value} for a wrong read; and then lines of detail, each after a vertical bar.
 * </ol>
 *
 * <p>A field is a line with a key and a value. The <em>oracle</em> is the check that found the failure. A file may come
 * from anyone, so the parser checks all of it.
 *
 * <p>A {@link Finding} holds the programs and the failure. Its {@code earlier()} programs are those that run before
 * the failing program. Most findings have no earlier programs.
 *
 * @param kernel the kernel's release
 * @param pageSize in bytes
 * @param replay the command line that runs the counterexample again. The constructor rebuilds it from its options, so
 *     that a hostile file cannot smuggle shell commands into it
 */
public record KernelCex(String kernel, int pageSize, String replay, Finding finding) {
    /** The first line of the file. */
    private static final String MAGIC = "cex syscalls 1";

    private static final String SEPARATOR = "---";
    private static final List<String> PAGE_SIZES = List.of("4096", "16384", "65536");

    /**
     * The field {@code value}, which describes a wrong read: {@code KIND page=N granule=N found=N allowed=N,N}. A
     * granule is the 16 bytes that share one MTE tag. The limits on digits keep the numbers from overflowing.
     */
    private static final Pattern MISMATCH = Pattern.compile(
            "(\\S+) page=(\\d{1,4}) granule=(\\d{1,3}) found=(-?\\d{1,18}) allowed=(-?\\d{1,18}(?:,-?\\d{1,18}){0,255})");

    private static final int MAX_LEAK_AMOUNT = 999_999_999;

    /** A regex for the number before a call in a listing. */
    private static final String CALL_NUMBER = "^\\s*\\d+";

    /** A regex for the vertical bar before a line of detail. */
    private static final String DETAIL_PREFIX = "^\\| ?";

    public KernelCex {
        replay = ReplayLine.rebuild(replay);
    }

    /**
     * Whether a text is in this format. pagetwin also has another format, for counterexamples of the specification's
     * steps.
     */
    public static boolean recognizes(String text) {
        return text.startsWith("cex syscalls");
    }

    /**
     * Returns the kernel settings that the replay command makes with {@code --set}.
     *
     * @throws BadInput if one of them is malformed
     */
    public List<Setting> settings() {
        return Setting.parse(ReplayLine.values(replay, "--set"));
    }

    /** Returns this counterexample without the absolute paths of its author's machine, for sending it to others. */
    public KernelCex portable() {
        return new KernelCex(kernel, pageSize, ReplayLine.portable(replay), finding);
    }

    /** Returns the lines of all programs of a finding: for each its setup, and its numbered calls. */
    public static List<String> listing(Finding finding) {
        return finding.programs().stream()
                .flatMap(program -> listing(program).stream())
                .toList();
    }

    /**
     * As {@link #listing(Finding)}, with a heading for each program if there are several. This is for reports; files
     * have no headings.
     */
    public static List<String> listingWithHeadings(Finding finding) {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < finding.programs().size(); i++) {
            lines.addAll(heading(finding, i));
            lines.addAll(listing(finding.programs().get(i)));
        }
        return lines;
    }

    /**
     * Returns the heading for the program at an index, as a list of one line. The heading says what role the program
     * plays in the failure. The list is empty if the finding has only one program.
     */
    public static List<String> heading(Finding finding, int index) {
        if (finding.earlier().isEmpty()) {
            return List.of();
        }
        String role = index < finding.earlier().size()
                ? " shows no failure, but the last program needs it:"
                : " follows in the same boot, and fails:";
        return List.of("Program " + (index + 1) + role);
    }

    /** The setup, and a numbered line for each call. */
    public static List<String> listing(Program program) {
        List<String> lines = new ArrayList<>(List.of("     " + program.setup()));
        int number = 1;
        for (Call call : program.calls()) {
            lines.add(String.format(Locale.ROOT, "%3d  %s", number++, call));
        }
        return lines;
    }

    /** The text of the file. */
    public String print() {
        Failure failure = finding.failure();
        List<String> lines = new ArrayList<>(
                List.of(MAGIC, "kernel    " + kernel, "pagesize  " + pageSize, "replay    " + replay, SEPARATOR));
        lines.addAll(listing(finding));
        lines.addAll(List.of(
                SEPARATOR,
                "oracle    " + Output.lower(failure.source()),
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
        failure.fullDetail().lines().forEach(line -> lines.add("| " + line));
        return String.join("\n", lines) + "\n";
    }

    /** Returns the value of the field {@code value}, in the format of {@link #MISMATCH}. */
    private static String printMismatch(Violation.Mismatch mismatch) {
        String allowed = mismatch.allowed().stream().map(String::valueOf).collect(Collectors.joining(","));
        return Output.lower(mismatch.kind()) + " page=" + mismatch.page() + " granule=" + mismatch.granule() + " found="
                + mismatch.found() + " allowed=" + allowed;
    }

    /**
     * The inverse of {@link #print()}.
     *
     * @throws BadInput with the file's name, the line, what was found and what was expected
     */
    public static KernelCex parse(String name, String text) {
        return parse(name, text.lines().toList(), IntUnaryOperator.identity());
    }

    /**
     * Parses the lines of a counterexample.
     *
     * @param position maps the number of a line to its number in the file, which differs if the counterexample is
     * embedded in a mail
     * @throws BadInput if the lines are malformed
     */
    public static KernelCex parse(String name, List<String> lines, IntUnaryOperator position) {
        Reader reader = new Reader(lines);
        try {
            reader.expect(MAGIC);
            String kernel = reader.field("kernel");
            int pageSize = reader.pageSize();
            String replay = reader.field("replay");
            reader.expect(SEPARATOR);
            // The last program is the failing program, and all programs before it are "earlier".
            List<Program> earlier = new ArrayList<>();
            Program program = reader.program(/* before= */ null);
            while (!reader.isAtEndOfPart()) {
                earlier.add(program);
                program = reader.program(program);
            }
            reader.expect(SEPARATOR);
            return new KernelCex(kernel, pageSize, replay, new Finding(earlier, program, reader.failure(program)));
        } catch (IllegalArgumentException e) {
            throw new BadInput(name + ":" + position.applyAsInt(reader.line) + ": " + e.getMessage());
        }
    }

    /**
     * Reads the lines in order. On an error, its methods throw {@link IllegalArgumentException}, and {@link #line} is
     * then the number of the faulty line.
     */
    private static final class Reader {
        private final List<String> lines;

        /**
         * The number of lines read so far. This is the index of the next line, and also the number of the line last
         * read, counted from 1.
         */
        private int line;

        Reader(List<String> lines) {
            this.lines = lines;
        }

        /** Returns the next line without reading it. After the last line, returns words that suit an error message. */
        private String peek() {
            return line < lines.size() ? lines.get(line) : "the end of the file";
        }

        /** Whether the next line is a separator, or there is none. */
        boolean isAtEndOfPart() {
            return line >= lines.size() || peek().equals(SEPARATOR);
        }

        /** Reads a line that must start with a key, and returns the rest. */
        String field(String key) {
            String text = peek();
            line++;
            // The appended spaces make the key match only a whole word, which may also be the whole line.
            if (!(text + " ").startsWith(key + " ")) {
                throw new IllegalArgumentException("found " + text + ", expected " + key);
            }
            return text.substring(key.length()).strip();
        }

        /** Reads a line that must start with a marker, and ignores the rest of the line. */
        void expect(String marker) {
            field(marker);
        }

        int pageSize() {
            String text = field("pagesize");
            if (!PAGE_SIZES.contains(text)) {
                throw new IllegalArgumentException(
                        "found " + text + ", expected a page size of arm64: " + String.join(", ", PAGE_SIZES));
            }
            return Integer.parseInt(text);
        }

        /** Reads a field whose value is a number from 0 to {@code max}. */
        int number(String key, int max) {
            String text = field(key);
            if (!text.matches("\\d{1,9}") || Integer.parseInt(text) > max) {
                throw new IllegalArgumentException("found " + text + ", expected 0 to " + max);
            }
            return Integer.parseInt(text);
        }

        /**
         * Reads a setup and its calls.
         *
         * @param before the program that runs before this one, or null
         */
        Program program(@Nullable Program before) {
            String setupText = peek();
            line++;
            int setupLine = line;
            Call setup = Program.parse(setupText).setup();
            // All programs run in one boot, so they must agree on the settings that are fixed at boot.
            if (before != null && !Runner.bootSettings(setup).equals(Runner.bootSettings(before.setup()))) {
                throw new IllegalArgumentException(
                        "found " + setup + ", expected cpus, kmem and ram as in the first setup");
            }
            // The calls go on until the end of the part, or until the setup line of the next program.
            List<Call> calls = new ArrayList<>();
            while (!isAtEndOfPart() && !peek().strip().startsWith(CallType.SETUP.text())) {
                String numberedCall = lines.get(line++);
                calls.add(Call.parse(numberedCall.replaceFirst(CALL_NUMBER, "")));
            }
            Program program = new Program(setup, calls);
            requireDefined(program, setupLine);
            return program;
        }

        /**
         * Throws if the specification does not define one of the calls. {@code setupLine} is the line number of the
         * setup.
         */
        private void requireDefined(Program program, int setupLine) {
            int lineNumber = setupLine;
            Memory memory = Memory.initial(program.setup());
            // A step is one call, or several calls that race.
            for (Step step : program.steps()) {
                // The specification computes the next state, or null if it does not define the calls.
                memory = step.predict(memory);
                if (memory == null) {
                    // Move the cursor back, so that the message names the line of this call.
                    line = lineNumber + 1;
                    throw new IllegalArgumentException(
                            "found " + step.first() + ", expected a call that is defined for the VMAs at this point");
                }
                lineNumber += step.calls().size();
            }
        }

        /** Reads the last part of the file, which describes how {@code program} failed. */
        Failure failure(Program program) {
            Failure.Source source = parseEnum(Failure.Source.values(), field("oracle"));
            // Only the kind, the subject and the rule of this Failure are used; the title encodes them. The title of a
            // crash may name the task that crashed, and that name is removed first.
            Failure parsedTitle = Failure.titled(source, Headlines.withoutTask(field("failure")));
            int call = number("call", program.calls().size());
            String message = field("message");
            int amount = source == Failure.Source.LEAK ? number("amount", MAX_LEAK_AMOUNT) : 0;
            // Call number 0 means that the failure showed before or after the calls, so no read was wrong.
            boolean hasWrongRead = call > 0 && peek().startsWith("value");
            Violation.Mismatch mismatch = hasWrongRead ? parseMismatch(field("value")) : null;
            List<String> detailLines = new ArrayList<>();
            while (line < lines.size()) {
                detailLines.add(peek().replaceFirst(DETAIL_PREFIX, ""));
                expect("|");
            }
            // The detail may end in a section with the stacks of racing calls.
            int heading = detailLines.indexOf(Failure.RACE_SECTION);
            String detail = String.join("\n", heading < 0 ? detailLines : detailLines.subList(0, heading));
            List<String> raceStacks =
                    heading < 0 ? List.of() : List.copyOf(detailLines.subList(heading + 1, detailLines.size()));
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
                    Failure.readCounterFile(message));
        }

        private static Violation.Mismatch parseMismatch(String text) {
            if (!MISMATCH.matcher(text).matches()) {
                throw new IllegalArgumentException(
                        "found " + text + ", expected KIND page=N granule=N found=N allowed=N");
            }
            // Splitting at each " NAME=" gives the kind, the page, the granule, the value found, and the values
            // allowed.
            String[] parts = text.split(" \\w+=");
            return new Violation.Mismatch(
                    parseEnum(Violation.Kind.values(), parts[0]),
                    Arg.VA.parse(parts[1]),
                    Arg.GRANULE.parse(parts[2]),
                    Long.parseLong(parts[3]),
                    Stream.of(parts[4].split(",")).map(Long::valueOf).toList());
        }

        private static <E extends Enum<E>> E parseEnum(E[] values, String text) {
            List<String> names = Stream.of(values).map(Output::lower).toList();
            if (!names.contains(text)) {
                throw new IllegalArgumentException("found " + text + ", expected " + String.join(", ", names));
            }
            return values[names.indexOf(text)];
        }
    }
}
