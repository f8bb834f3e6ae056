package dev.pagetwin.checker.linux.search.replay;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.oracle.BreachReport;
import dev.pagetwin.checker.linux.oracle.CounterFileRemark;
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
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Parses a {@link KernelCex}. A file may come from anyone, so all of it is checked. Throws
 * {@link IllegalArgumentException}.
 */
final class KernelCexParser {
    private static final List<String> PAGE_SIZES = List.of("4096", "16384", "65536");

    private static final String CALL_NUMBER = "^\\s*\\d+";

    /** The field {@code value}. The limits on digits keep the numbers from overflowing. */
    private static final Pattern MISMATCH = Pattern.compile("(?<kind>\\S+)"
            + " page=(?<page>\\d{1,4})"
            + " granule=(?<granule>\\d{1,3})"
            + " found=(?<found>-?\\d{1,18})"
            + " allowed=(?<allowed>-?\\d{1,18}(?:,-?\\d{1,18}){0,255})");

    private static final int MAX_LEAK_AMOUNT = 999_999_999;

    private static final String DETAIL_PREFIX = "^\\| ?";

    private final CexLineReader reader;

    KernelCexParser(CexLineReader reader) {
        this.reader = reader;
    }

    KernelCex parse() {
        reader.readLineStartingWith(KernelCex.MAGIC);
        String kernel = reader.readField("kernel");
        int pageSize = readPageSize();
        String replay = reader.readField("replay");
        reader.readLineStartingWith(KernelCex.SEPARATOR);

        List<Program> earlierPrograms = new ArrayList<>();
        Program lastProgram = readProgram(/* before= */ null);
        while (!isAtEndOfPart()) {
            earlierPrograms.add(lastProgram);
            lastProgram = readProgram(lastProgram);
        }
        reader.readLineStartingWith(KernelCex.SEPARATOR);

        Failure failure = parseFailure(lastProgram, pageSize);
        return new KernelCex(kernel, pageSize, replay, new Finding(earlierPrograms, lastProgram, failure));
    }

    private int readPageSize() {
        String text = reader.readField("pagesize");
        if (!PAGE_SIZES.contains(text)) {
            throw new IllegalArgumentException(
                    "found " + text + ", expected a page size of arm64: " + String.join(", ", PAGE_SIZES));
        }
        return Integer.parseInt(text);
    }

    private Program readProgram(@Nullable Program before) {
        Call setup = Program.parse(reader.readLine()).setup();
        // All programs run in one boot, so they must agree on the settings that are fixed at boot.
        if (before != null && !Runner.bootSetup(setup).equals(Runner.bootSetup(before.setup()))) {
            throw new IllegalArgumentException(
                    "found " + setup + ", expected cpus, kmem and ram as in the first setup");
        }
        int firstCallLine = reader.lineNumber() + 1;
        List<Call> calls = new ArrayList<>();
        while (!isAtEndOfPart() && !isAtNextProgram()) {
            calls.add(Call.parse(reader.readLine().replaceFirst(CALL_NUMBER, "")));
        }
        Program program = new Program(setup, calls);
        requireDefined(program, firstCallLine);
        return program;
    }

    private void requireDefined(Program program, int firstCallLine) {
        int line = firstCallLine;
        Memory memory = Memory.initial(program.setup());
        for (Step step : program.steps()) {
            // Null if the specification does not define the step.
            memory = step.predictVmas(memory);
            if (memory == null) {
                throw reader.errorAt(
                        line, "found " + step.first() + ", expected a call that is defined for the VMAs at this point");
            }
            line += step.calls().size();
        }
    }

    private boolean isAtEndOfPart() {
        return reader.isAtEndOfFile() || reader.peek().equals(KernelCex.SEPARATOR);
    }

    private boolean isAtNextProgram() {
        return reader.peek().strip().startsWith(CallType.SETUP.text());
    }

    /**
     * Parses the last part of a counterexample file, which describes how the kernel failed:
     *
     * <pre>
     * oracle    the check that found the failure
     * failure   its title, such as "WARNING in unuse_pte"
     * call      the number of the call at which it showed, or 0
     * message   what was found and what was expected
     * amount    only for a leak
     * value     only for a wrong value, such as a tag or a result
     * | any lines of detail, such as the kernel's report
     * </pre>
     *
     * <p>{@code pageSize} is in bytes.
     */
    private Failure parseFailure(Program program, int pageSize) {
        Failure.Source source = parseEnum(Failure.Source.values(), reader.readField("oracle"));
        // The title of a crash may name the task that crashed.
        String title = Headlines.withoutTask(reader.readField("failure"));
        Failure fromTitle = Failure.parseTitle(source, title);
        int call = reader.readNumberField("call", program.calls().size());
        String message = reader.readField("message");
        int amount = source == Failure.Source.LEAK ? reader.readNumberField("amount", MAX_LEAK_AMOUNT) : 0;
        boolean hasWrongRead = call != Failure.NO_CALL && reader.peek().startsWith("value");
        Violation.Mismatch mismatch = hasWrongRead ? parseMismatch(reader.readField("value")) : null;
        Detail detail = readDetail();
        // If the kernel crashed while a file of counters was read, the message names that file.
        String counterFile = CounterFileRemark.pathIn(message);
        Failure failure = new Failure(
                fromTitle.kind(),
                fromTitle.subject(),
                call,
                message,
                detail.report(),
                mismatch,
                amount,
                detail.raceStacks(),
                fromTitle.rule(),
                counterFile,
                BreachReport.parseEvents(detail.report()),
                /* leakCounter= */ null);
        return failure.withLeakCounterFromSubject(pageSize);
    }

    private Detail readDetail() {
        List<String> lines = new ArrayList<>();
        while (!reader.isAtEndOfFile()) {
            lines.add(reader.readLineStartingWith("|").replaceFirst(DETAIL_PREFIX, ""));
        }
        int heading = lines.indexOf(Failure.RACE_SECTION);
        if (heading < 0) {
            return new Detail(String.join("\n", lines), List.of());
        }
        String report = String.join("\n", lines.subList(0, heading));
        return new Detail(report, List.copyOf(lines.subList(heading + 1, lines.size())));
    }

    private static Violation.Mismatch parseMismatch(String text) {
        Matcher match = MISMATCH.matcher(text);
        if (!match.matches()) {
            throw new IllegalArgumentException("found " + text + ", expected KIND page=N granule=N found=N allowed=N");
        }
        Violation.Kind kind = parseEnum(Violation.Kind.values(), group(match, "kind"));
        int page = Arg.VA.parse(group(match, "page"));
        int granule = Arg.GRANULE.parse(group(match, "granule"));
        long found = Long.parseLong(group(match, "found"));
        List<Long> allowed =
                Stream.of(group(match, "allowed").split(",")).map(Long::valueOf).toList();
        return new Violation.Mismatch(kind, page, granule, found, allowed);
    }

    /** Returns a group that is part of every match, and so is never null. */
    private static String group(Matcher match, String name) {
        return Optional.ofNullable(match.group(name)).orElseThrow();
    }

    private static <E extends Enum<E>> E parseEnum(E[] values, String text) {
        List<String> names = Stream.of(values).map(Output::lowerCaseName).toList();
        if (!names.contains(text)) {
            throw new IllegalArgumentException("found " + text + ", expected " + String.join(", ", names));
        }
        return values[names.indexOf(text)];
    }

    private record Detail(String report, List<String> raceStacks) {}
}
