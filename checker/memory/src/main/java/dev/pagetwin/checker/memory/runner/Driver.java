package dev.pagetwin.checker.memory.runner;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.memory.Ability;
import dev.pagetwin.checker.memory.Answer;
import dev.pagetwin.checker.memory.KindSearch;
import dev.pagetwin.checker.memory.KindSearch.Purpose;
import dev.pagetwin.checker.memory.MemoryCall;
import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Exit;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Ldg;
import dev.pagetwin.checker.memory.MemoryCall.Load;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.Munmap;
import dev.pagetwin.checker.memory.MemoryCall.OnRange;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Read;
import dev.pagetwin.checker.memory.MemoryCall.Stg;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import dev.pagetwin.checker.memory.MemoryTraits;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import dev.pagetwin.spec.memory.LinuxErrors.Oddity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** {@code driver.c} under a runner. After a crash or a hang, the next chain starts the runner again. */
final class Driver implements KindSearch.Kernel, AutoCloseable {
    /** How often a chain is sent if a console damages it or its answers. */
    private static final int ATTEMPTS = 3;

    /** A write for each answer to more calls than these is slow, above all in a booted kernel. */
    private static final int FEW_CALLS = 32;

    /** A runner that starts more slowly is likely a whole machine, too heavy to run several times. */
    private static final Duration QUICK_START = Duration.ofSeconds(2);

    private static final Pattern READY = Pattern.compile("ready \\d{1,18}( \\d{1,9}){4}");

    /** What the driver has found at its start. */
    record Machine(long base, int pageSize, int pages, boolean hasTags, boolean hasSwap) {}

    /** The runner does not get as far as the driver. */
    static final class NoStart extends SetupException {
        private static final long serialVersionUID = 1;

        NoStart(String message) {
            super(message);
        }
    }

    private record Started(RunnerProcess runner, Machine machine) {}

    final Machine machine;
    final MemoryTraits traits;
    final Patience patience;

    private final List<String> command;
    private final Path program;
    private final Stop stop;
    private final Duration startUp;
    private @Nullable RunnerProcess runner;
    private boolean canHaveWorker;
    private boolean isClosed;

    private boolean hasWorker;
    private Purpose lastPurpose = Purpose.PLAIN_SEARCH;

    /** @throws SetupException if the runner does not start */
    Driver(List<String> command, Path program, Set<Ability> without, Stop stop) {
        this.command = command;
        this.program = program;
        this.stop = stop;
        long before = System.nanoTime();
        Started started = start(command, program, stop, RunnerProcess.START);
        startUp = Duration.ofNanos(System.nanoTime() - before);
        patience = new Patience(startUp);
        runner = started.runner;
        machine = started.machine;
        Set<Ability> lacks = EnumSet.noneOf(Ability.class);
        lacks.addAll(without);
        if (without.contains(Ability.MREMAP)) {
            lacks.add(Ability.MAYMOVE);
        }
        if (!machine.hasTags) {
            lacks.add(Ability.TAGS);
        }
        if (!machine.hasSwap) {
            lacks.add(Ability.SWAP);
        }
        traits = MemoryTraits.ofKernel(machine.pages, lacks);
        canHaveWorker = traits.has(Ability.FORK);
    }

    private Driver(Driver original) {
        runner = start(original.command, original.program, original.stop, QUICK_START).runner;
        startUp = original.startUp;
        command = original.command;
        program = original.program;
        stop = original.stop;
        patience = original.patience;
        machine = original.machine;
        traits = original.traits;
        canHaveWorker = traits.has(Ability.FORK);
    }

    /** Starts so many further instances, or none if they cannot all run at once. */
    List<Driver> startMore(int count) {
        List<Driver> more = new ArrayList<>();
        // They might share their swap.
        if (machine.hasSwap || startUp.compareTo(QUICK_START) > 0) {
            return more;
        }
        try {
            while (more.size() < count) {
                more.add(new Driver(this));
            }
            return more;
        } catch (NoStart | CancellationException _) {
            more.forEach(Driver::close);
            return List.of();
        }
    }

    private static Started start(List<String> command, Path program, Stop stop, Duration limit) {
        RunnerProcess runner = RunnerProcess.start(command, program, DriverProtocol.ANSWERS, stop);
        try {
            Matcher line = runner.next(limit);
            while (line != null && !READY.matcher(String.valueOf(line.group(1))).matches()) {
                line = runner.next(limit);
            }
            if (line == null) {
                String problem = runner.hasEnded()
                        ? "ended before the driver answered"
                        : "gave no answer of the driver within " + limit.toSeconds() + " s";
                String said = runner.lastWords().isEmpty() ? "" : ", after '" + runner.lastWords() + "'";
                throw new NoStart(
                        (command.isEmpty() ? "the driver does not run here" : command.getFirst() + " " + problem)
                                + said);
            }
            String[] words = wordsOf(line);
            return new Started(
                    runner,
                    new Machine(
                            Long.parseLong(words[1]),
                            Integer.parseInt(words[2]),
                            Integer.parseInt(words[3]),
                            words[4].equals("1"),
                            words[5].equals("1")));
        } catch (RuntimeException e) {
            runner.close();
            throw e;
        }
    }

    private static String[] wordsOf(Matcher line) {
        return String.valueOf(line.group(1)).split(" ");
    }

    @Override
    public List<MemoryCall> possible(List<MemoryCall> calls) {
        ProcessTree processes = new ProcessTree();
        List<MemoryCall> possible = new ArrayList<>(calls.size());
        for (MemoryCall call : calls) {
            if (processes.has(call.caller()) && isPossible(call, processes)) {
                possible.add(call);
                processes.follow(call);
            }
        }
        return possible;
    }

    private boolean isPossible(MemoryCall call, ProcessTree processes) {
        return traits.allows(call)
                && switch (call) {
                    case Fork(int _, int child) ->
                        child >= 0 && child < traits.limits().processes() && !processes.has(child);
                    case Exit(int pid) -> pid != 0;
                    case Mremap mremap ->
                        isInWindow(mremap.range()) && isInWindow(mremap.target()) && isPossible(mremap);
                    case OnRange onRange -> isInWindow(onRange.range());
                    case Access access ->
                        isInWindow(access.range())
                                // Only arm64 ignores the top byte.
                                && (traits.has(Ability.TAGS)
                                                ? access.pointer().highBits() << 4
                                                : access.pointer().highBits())
                                        == 0;
                    default -> true;
                };
    }

    private boolean isPossible(Mremap call) {
        Range source = call.range();
        if (call.isFixed()) {
            return source.oddity() != Oddity.EMPTY;
        }
        boolean hasPlace = !call.mayMove()
                || !call.target().overlaps(source) && isInWindow(new Range(0, source.page(), call.newPages()));
        return hasPlace && source.oddity() != Oddity.MISALIGNED_TARGET;
    }

    private boolean isInWindow(Range range) {
        return range.page() >= 0 && range.pages() > 0 && range.end() <= machine.pages;
    }

    /** @throws SetupException if the runner does not start again, or damages the text */
    @Override
    public synchronized List<Answer> answersTo(List<MemoryCall> calls, Purpose purpose) {
        if (isClosed) {
            // A chain was still waiting when the search ended.
            throw new CancellationException();
        }
        if (calls.isEmpty()) {
            return List.of();
        }
        prepareFor(purpose);
        if (purpose == Purpose.PLAIN_SEARCH || purpose == Purpose.SEARCH) {
            return search(calls);
        }
        int mode = hasWorker ? DriverProtocol.IN_A_WORKER | DriverProtocol.IN_THIS_PROCESS : 0;
        // Only if each answer is written at once does a silence stand at the right call, and show soon.
        return purpose == Purpose.SHRINK && calls.size() > FEW_CALLS
                ? run(calls, mode, patience.forAChain())
                : run(calls, mode | DriverProtocol.EACH_ANSWER_AT_ONCE, patience.forACall());
    }

    /** Chains leave traces in a process that they share. */
    private void prepareFor(Purpose purpose) {
        if (purpose != lastPurpose && hasWorker) {
            run(List.of(), DriverProtocol.LAST_OF_WORKER, patience.full());
            hasWorker = false;
        } else if (purpose != lastPurpose && purpose == Purpose.REPEAT && !traits.has(Ability.FORK)) {
            quit();
        }
        lastPurpose = purpose;
        if (!hasWorker && canHaveWorker && purpose != Purpose.PLAIN_SEARCH && purpose != Purpose.REPEAT) {
            // The second run tries the signal that ends a child.
            canHaveWorker = IntStream.of(DriverProtocol.IN_THIS_PROCESS, 0)
                    .mapToObj(mode -> run(warmUp(), DriverProtocol.IN_A_WORKER | mode, patience.full()))
                    .noneMatch(answers -> answers.getLast() instanceof Answer.Silence);
        }
    }

    /** QEMU translates all code again at a process's first shared mapping, so a worker makes one for its children. */
    @Override
    public List<MemoryCall> warmUp() {
        Mmap mmap = new Mmap(new Range(0, machine.pages - 1, 1), Prot.RW, /* tagged= */ false, Set.of(MapFlag.SHARED));
        Pointer pointer = new Pointer(0, machine.pages - 1, 0);
        return possible(List.of(
                mmap,
                new Store(pointer, 1),
                new Load(pointer),
                new Stg(pointer),
                new Ldg(pointer),
                new Read(Unit.BYTE, pointer, 17),
                new Read(Unit.TAG, pointer, 2),
                new Munmap(mmap.range()),
                new Load(pointer),
                new Store(pointer, 1)));
    }

    private List<Answer> search(List<MemoryCall> calls) {
        List<Answer> answers = run(calls, /* mode= */ 0, patience.forAChain());
        if (!(answers.getLast() instanceof Answer.Silence silence)) {
            return answers;
        }
        List<Answer> again = run(calls, DriverProtocol.EACH_ANSWER_AT_ONCE, patience.forAChain());
        // A busy machine can be silent for a while, but it ends no process.
        boolean wasSlow = !silence.hasDied() && !(again.getLast() instanceof Answer.Silence) && patience.grow();
        return wasSlow || again.getLast() instanceof Answer.Silence ? again : answers;
    }

    private List<Answer> run(List<MemoryCall> calls, int mode, Duration limit) {
        int forks = traits.has(Ability.FORK) ? 0 : DriverProtocol.IN_THIS_PROCESS;
        String request = DriverProtocol.request(calls, machine.pageSize, mode | forks);
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            RunnerProcess running = runner == null ? start(command, program, stop, RunnerProcess.START).runner : runner;
            runner = running;
            hasWorker |= (mode & DriverProtocol.IN_A_WORKER) != 0;
            running.send(request);
            if (read(running, calls, limit) instanceof List<Answer> answers) {
                return answers;
            }
            kill();
        }
        throw new SetupException(
                "the runner loses or changes the driver's input or output; put its console in raw mode");
    }

    /** Returns null if the text is damaged. */
    private @Nullable List<Answer> read(RunnerProcess running, List<MemoryCall> calls, Duration limit) {
        List<Answer> answers = new ArrayList<>(calls.size());
        while (true) {
            Matcher line = running.next(limit);
            if (line == null) {
                return endWith(new Answer.Silence(running.hasEnded()), answers, calls);
            }
            for (String word : wordsOf(line)) {
                if (word.equals("died")) {
                    return endWith(new Answer.Silence(/* hasDied= */ true), answers, calls);
                }
                if (word.equals("end")) {
                    return answers.size() == calls.size() || endsInRefusedFork(answers, calls) ? answers : null;
                }
                if (word.equals("garbled") || word.isEmpty() || answers.size() == calls.size()) {
                    return null;
                }
                try {
                    answers.add(DriverProtocol.answerOf(calls.get(answers.size()), word));
                } catch (NumberFormatException _) {
                    return null;
                }
            }
        }
    }

    private static boolean endsInRefusedFork(List<Answer> answers, List<MemoryCall> calls) {
        return !answers.isEmpty()
                && calls.get(answers.size() - 1) instanceof Fork
                && answers.getLast() instanceof Answer.Failure;
    }

    /** A silence after the last answer, when the processes end, counts as the last call's. */
    private List<Answer> endWith(Answer.Silence silence, List<Answer> answers, List<MemoryCall> calls) {
        kill();
        if (!answers.isEmpty() && answers.size() == calls.size()) {
            answers.removeLast();
        }
        answers.add(silence);
        return answers;
    }

    private void kill() {
        if (runner != null) {
            runner.close();
        }
        runner = null;
        hasWorker = false;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        quit();
    }

    private void quit() {
        if (runner instanceof RunnerProcess running) {
            running.send(DriverProtocol.QUIT);
            running.awaitEnd();
        }
        kill();
    }
}
