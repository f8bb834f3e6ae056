package dev.pagetwin.checker.linux.search.replay;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Parses a {@link KernelCex}. A file may come from anyone, so all of it is checked. Throws
 * {@link IllegalArgumentException}.
 */
final class KernelCexParser {
    private static final List<String> PAGE_SIZES = List.of("4096", "16384", "65536");

    private static final String CALL_NUMBER = "^\\s*\\d+";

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

        Failure failure = new CexFailureParser(reader).parse(lastProgram, pageSize);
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
}
