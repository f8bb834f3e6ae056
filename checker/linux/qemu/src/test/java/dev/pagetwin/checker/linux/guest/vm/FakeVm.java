package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.observe.PageReports;
import dev.pagetwin.checker.linux.guest.vm.FakeBug.Effect;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** A VM without QEMU or Linux. It answers from the specification, except where a {@link FakeBug} strikes. */
public final class FakeVm implements Vm {
    /** The instruction that only a read with a warning runs. */
    public static final int READ_INSTRUCTION = 90_000;

    public static final int PAGE_SIZE = 4096;

    private static final int EINVAL = 22;
    static final long TEXT = 0xffffffc080000000L;
    private static final int BLOCK_INSTRUCTIONS = 16;

    /** One message of the protocol. */
    record Message(Protocol.Message type, int call, byte[] payload) {}

    /** The guest's messages and console output for one request. The last message is READY, STEP, STALL or RESET. */
    static final class Answer {
        final List<Message> messages = new ArrayList<>();
        final StringBuilder console = new StringBuilder();

        private void send(Protocol.Message type, int call, long... numbers) {
            ByteBuffer payload = Protocol.buffer(new byte[numbers.length * Long.BYTES]);
            LongStream.of(numbers).forEach(payload::putLong);
            messages.add(new Message(type, call, payload.array()));
        }

        private void send(String text) {
            messages.add(new Message(Protocol.Message.TEXT, 0, text.getBytes(StandardCharsets.ISO_8859_1)));
        }

        private void log(int call, String text) {
            long sequenceNumber = messages.size();
            byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
            ByteBuffer payload = Protocol.buffer(new byte[Long.BYTES + bytes.length]);
            payload.putLong(sequenceNumber).put(bytes);
            messages.add(new Message(Protocol.Message.LOG, call, payload.array()));
        }

        private Answer ending(Protocol.Message type) {
            send(type, 0, type == Protocol.Message.STALL ? new long[0] : new long[] {PAGE_SIZE});
            return this;
        }

        private Trace trace() {
            Trace trace = new Trace();
            messages.stream()
                    .filter(message -> message.type != Protocol.Message.READY)
                    .forEach(message -> trace.add(message.type, message.call, Protocol.buffer(message.payload)));
            trace.finish(trace.end(), console.toString());
            return trace;
        }
    }

    /**
     * The state that outlives a program. Immutable.
     *
     * @param armed the bugs whose earlier program has run
     * @param stopped by a panic or a stall
     */
    private record State(Map<FakeBug, Integer> strikes, Set<FakeBug> armed, boolean stopped) {}

    private static final State INITIAL = new State(Map.of(), Set.of(), false);

    private int slices;

    private final FakeKernel kernel;
    private State state = INITIAL;
    private State saved = INITIAL;

    FakeVm(FakeKernel kernel) {
        this.kernel = kernel;
    }

    /** Where the kernel code of a type of call starts. No call runs code below that of the first type. */
    public static int firstInstruction(CallType type) {
        return (1 + type.ordinal()) * BLOCK_INSTRUCTIONS;
    }

    /** One for each type of call, with its name. */
    public static List<KernelFunction> functions() {
        return Stream.of(CallType.values())
                .map(type -> new KernelFunction(
                        type.text(), firstInstruction(type), firstInstruction(type) + BLOCK_INSTRUCTIONS))
                .toList();
    }

    /** Runs a program from its start, and pauses before call {@code pause} unless that is {@link Protocol#NO_CALL}. */
    Answer answerRun(Program program, boolean profile, int pause) {
        Answer answer = newAnswer();
        List<Call> calls = Stream.concat(Stream.of(program.setup()), program.calls().stream())
                .toList();
        Map<Integer, List<FakeBug>> striking = striking(calls);
        Map<FakeBug, Integer> strikes = new HashMap<>(state.strikes);
        CorrectAnswers correct = new CorrectAnswers(program.setup());
        FakePages pages = new FakePages(program.setup());
        Map<String, Integer> events = new TreeMap<>();
        boolean sleeps = calls.stream().anyMatch(call -> call.type() == CallType.SLEEP);
        for (int index = 0; index < calls.size(); index++) {
            long instructions = FakeKernel.CALL_DURATION;
            if (index == pause) {
                return answer.ending(Protocol.Message.STEP);
            }
            Observation seen = index == 0 ? new Observation(0, List.of()) : correct.next(calls.get(index));
            for (FakeBug bug : striking.getOrDefault(index, List.of())) {
                strikes.merge(bug, 1, Integer::sum);
                if (bug.effect() == Effect.EXECUTOR_ERROR) {
                    answer.messages.add(error(bug.amount(), bug.subject()));
                    return answer.ending(Protocol.Message.READY);
                }
                if (bug.effect() == Effect.PANIC || bug.effect() == Effect.STALL) {
                    answer.send(
                            Protocol.Message.COVERAGE,
                            index,
                            (long) BLOCK_INSTRUCTIONS << Integer.SIZE
                                    | firstInstruction(calls.get(index).type()));
                    return stop(answer, bug);
                }
                answer.console.append(bug.effect() == Effect.WARNING ? warning(bug) : "");
                seen = spoiled(seen, bug);
                monitor(answer, index, bug);
                if (bug.effect() == Effect.LOG) {
                    answer.log(index, bug.subject());
                }
                pages.strike(bug);
                boolean slow = bug.effect() == Effect.SLOW;
                instructions += slow ? bug.amount() : 0;
                if (bug.effect() == Effect.COUNT || bug.effect() == Effect.UNDISTURBED_COUNT && !sleeps) {
                    events.merge(bug.subject(), bug.amount(), Integer::sum);
                }
            }
            pages.make(calls.get(index));
            branch(answer, index, calls.get(index).type(), striking.getOrDefault(index, List.of()));
            events.merge("pgfault", calls.get(index).type().isMemoryAccess() ? 1 : 0, Integer::sum);
            if (calls.get(index).is(Arg.VIEW, "file")) {
                answer.messages.add(new Message(
                        Protocol.Message.TEXT, index, "\ffile\nst_blocks 0".getBytes(StandardCharsets.US_ASCII)));
            } else if (calls.get(index).type() == CallType.OBSERVE) {
                observe(answer, program, index, pages, events);
            }
            answer.send(
                    Protocol.Message.COST, index, instructions, 0, seen.pages().size(), 0);
            complete(answer, calls, index, seen, profile);
        }
        if (pause != Protocol.NO_CALL) {
            return answer.ending(Protocol.Message.STEP);
        }
        Set<FakeBug> armed = new HashSet<>(state.armed);
        kernel.bugs().stream()
                .filter(bug -> !kernel.completions(bug.after(), calls).isEmpty())
                .forEach(armed::add);
        state = new State(strikes, armed, false);
        return answer.ending(Protocol.Message.READY);
    }

    static Message error(int errno, String request) {
        byte[] text = request.getBytes(StandardCharsets.US_ASCII);
        return new Message(
                Protocol.Message.ERROR,
                0,
                Protocol.buffer(new byte[Long.BYTES + text.length])
                        .putLong(-errno)
                        .put(text)
                        .array());
    }

    private static void monitor(Answer answer, int index, FakeBug bug) {
        if (bug.effect() == Effect.LEAKED_TAGS) {
            answer.send(Protocol.Message.STATE, index, 0, 1, 12, GuestState.Use.FREE.ordinal(), 0, 1, 0);
        }
        FakeMmu.events(bug).forEach(event -> answer.send(Protocol.Message.EVENTS, index, event));
    }

    private void branch(Answer answer, int index, CallType type, List<FakeBug> striking) {
        striking.stream()
                .filter(bug -> bug.effect() == Effect.REACH)
                .forEach(bug -> answer.send(Protocol.Message.COVERAGE, index, 1L << Integer.SIZE | bug.amount()));
        for (FakeBug bug : kernel.bugs()) {
            if (bug.effect() == Effect.BRANCH && bug.trigger().getLast().type() == type) {
                long outcome = striking.contains(bug) ? Protocol.BRANCH_TAKEN : Protocol.BRANCH_NOT_TAKEN;
                answer.send(Protocol.Message.COVERAGE, index, outcome << Integer.SIZE | firstInstruction(type));
            }
        }
    }

    private static void observe(
            Answer answer, Program program, int index, FakePages pages, Map<String, Integer> events) {
        Call call = program.calls().get(index - 1);
        if (!PageReports.pagesReportedBy(call).isEmpty()) {
            int basePages = program.setup().get(Arg.PAGES) << program.setup().get(Arg.HUGETLB);
            answer.send(Protocol.Message.PAGE_STATES, index, pages.observed(call));
            answer.send(Protocol.Message.PAGE_TABLES, index, pages.descriptors(call.mm(), basePages));
            if (pages.hasFrames()) {
                answer.send(Protocol.Message.STATE, index, pages.state(call));
            }
        } else if (call.is(Arg.VIEW, "system")) {
            StringBuilder text = new StringBuilder("\fvmstat\n");
            events.forEach((name, count) -> text.append(name + " " + count + "\n"));
            answer.messages.add(
                    new Message(Protocol.Message.TEXT, index, text.toString().getBytes(StandardCharsets.US_ASCII)));
        }
    }

    /** The bugs that each call triggers, by the call's index. */
    private Map<Integer, List<FakeBug>> striking(List<Call> calls) {
        Map<Integer, List<FakeBug>> striking = new HashMap<>();
        for (FakeBug bug : kernel.bugs()) {
            if ((bug.after().isEmpty() || state.armed.contains(bug))
                    && kernel.completions(bug.unless(), calls).isEmpty()) {
                kernel.completions(bug.trigger(), calls)
                        .forEach(index -> striking.computeIfAbsent(index, _ -> new ArrayList<>())
                                .add(bug));
            }
        }
        return striking;
    }

    private Answer stop(Answer answer, FakeBug bug) {
        state = new State(state.strikes, state.armed, true);
        if (bug.effect() == Effect.STALL) {
            answer.send(Protocol.Message.WORK, 0, bug.amount());
            answer.send(frame(bug));
            return answer.ending(Protocol.Message.STALL);
        }
        answer.console.append("Internal error: made up\npc : " + frame(bug) + "Kernel panic - not syncing: made up\n");
        return answer.ending(Protocol.Message.RESET);
    }

    private static String warning(FakeBug bug) {
        return "WARNING: at made/up.c:1 " + frame(bug) + "---[ end trace ]---\n";
    }

    private static String frame(FakeBug bug) {
        return bug.subject() + "+0x10/0x20\n";
    }

    private static Observation spoiled(Observation seen, FakeBug bug) {
        return switch (bug.effect()) {
            case RETURNS_ERROR -> new Observation(-bug.amount(), seen.pages());
            case SETS_BITS -> new Observation(seen.result() | bug.amount(), seen.pages());
            case WRONG_RESULT -> new Observation(-EINVAL, seen.pages());
            case SIGBUS ->
                new Observation(
                        0,
                        Collections.nCopies(
                                seen.pages().size(), new Observation.Access(Observation.Fault.SIGBUS, Content.ZERO)));
            case LOST_DATA -> reading(seen, Content.Field.DATA, 0);
            case LOST_TAGS -> reading(seen, Content.Field.TAG, 0);
            case WRONG_DATA -> reading(seen, Content.Field.DATA, Protocol.STALE_DATA);
            default -> seen;
        };
    }

    private static Observation reading(Observation seen, Content.Field field, int value) {
        return new Observation(
                seen.result(),
                seen.pages().stream()
                        .map(page -> new Observation.Access(
                                page.fault(), page.content().with(field, 0, Content.GRANULES, _ -> value)))
                        .toList());
    }

    /** Each type of call has its own block of kernel code, and drops a lock once. */
    private void complete(Answer answer, List<Call> calls, int index, Observation seen, boolean profile) {
        Call call = calls.get(index);
        for (Observation.Access page : seen.pages()) {
            answer.messages.add(new Message(Protocol.Message.ACCESS, index, bytes(page)));
        }
        if (profile) {
            // A point has the time at which its block ends.
            long changed = kernel.windowIsInPatch() ? (long) firstInstruction(call.type()) << Integer.SIZE | 1 : 0;
            answer.send(
                    Protocol.Message.POINT,
                    index,
                    kernel.window() + changed,
                    call.type().ordinal());
        }
        if (profile && call.has(Arg.RACE) && call.get(Arg.DELAY) < FakeKernel.CALL_DURATION) {
            answer.send(Protocol.Message.INTERRUPT, index, call.get(Arg.DELAY));
        }
        if (profile && kernel.conflicts(call.type())) {
            answer.send(
                    Protocol.Message.FOOTPRINT,
                    index,
                    1L << 32 | kernel.window(),
                    (long) FakeKernel.CALL_DURATION << 32 | firstInstruction(call.type()),
                    (long) firstInstruction(call.type()) << 32 | 2);
        }
        long block = (long) BLOCK_INSTRUCTIONS << Integer.SIZE | firstInstruction(call.type());
        answer.send(Protocol.Message.COVERAGE, index, block);
        answer.send(Protocol.Message.WORK, index, FakeKernel.CALL_DURATION);
        long start = (long) index * FakeKernel.CALL_DURATION;
        if (index > 0 && calls.get(index - 1).has(Arg.RACE)) {
            start += calls.get(index - 1).get(Arg.DELAY) - FakeKernel.CALL_DURATION;
        }
        answer.send(
                Protocol.Message.RESULT,
                index,
                seen.result(),
                start,
                start + FakeKernel.CALL_DURATION,
                (kernel.injects(call) ? 1 : 0) | detours(calls, index));
    }

    /**
     * As in Linux 6.12, a mremap right after a mprotect of a part is refused. The bits are those of
     * {@code struct result}.
     */
    private static long detours(List<Call> calls, int index) {
        boolean spansVmas = calls.get(index).type() == CallType.MREMAP
                && calls.get(index - 1).type() == CallType.MPROTECT
                && calls.get(index - 1).len() < calls.get(index).len();
        long efault = 14;
        return spansVmas ? efault << Short.SIZE | 1L << (Integer.SIZE + Detour.MOVED_IN_PARTS.ordinal()) : 0;
    }

    private static byte[] bytes(Observation.Access page) {
        byte[] bytes = new byte[1 + 2 * Content.GRANULES];
        bytes[0] = (byte) page.fault().ordinal();
        for (int granule = 0; granule < Content.GRANULES; granule++) {
            bytes[1 + granule] = (byte) page.content().get(Content.Field.DATA, granule);
            bytes[1 + Content.GRANULES + granule] = (byte) page.content().get(Content.Field.TAG, granule);
        }
        return bytes;
    }

    Answer answerSettle() {
        Answer answer = newAnswer();
        kernel.bugs().stream()
                .filter(bug ->
                        bug.effect() == Effect.LATE_WARNING && state.strikes.getOrDefault(bug, 0) >= bug.amount())
                .forEach(bug -> answer.console.append(warning(bug)));
        struck(Effect.LATE_ERROR).forEach(bug -> answer.messages.add(error(bug.amount(), bug.subject())));
        return answer.ending(Protocol.Message.READY);
    }

    private Stream<FakeBug> struck(Effect effect) {
        return kernel.bugs().stream().filter(bug -> bug.effect() == effect && state.strikes.containsKey(bug));
    }

    Answer answerRead(String path) {
        Answer answer = newAnswer();
        struck(Effect.WARNING_IN_READ).forEach(bug -> {
            answer.console.append(warning(bug));
            answer.send(Protocol.Message.COVERAGE, 0, 1L << Integer.SIZE | READ_INSTRUCTION);
            state.strikes.remove(bug);
        });
        struck(Effect.UNREADABLE)
                .filter(bug -> bug.subject().equals(path))
                .forEach(bug -> answer.messages.add(error(bug.amount(), "read of " + path)));
        answer.send(
                switch (path) {
                    case "/proc/kallsyms" -> Long.toHexString(TEXT) + " t zap_one.isra.0\n";
                    case "/proc/sys/kernel/osrelease" -> "0.0.0-fake\n";
                    case "/sys/power/disk" -> "[shutdown] test_resume\n";
                    case LeakCounter.RED_ZONE_FILE, "/sys/kernel/slab/reclaimable/reclaim_account" -> "1\n";
                    default -> counters(path);
                });
        return answer.ending(Protocol.Message.READY);
    }

    /** A leak moves the first term of its leak counter. Only the terms of this kernel's bugs are listed. */
    private String counters(String path) {
        Map<String, Long> values = new TreeMap<>();
        for (FakeBug bug : kernel.bugs()) {
            if (bug.growth(1) == 0) {
                continue;
            }
            LeakCounter counter = bug.counter();
            long growth = bug.growth(state.strikes.getOrDefault(bug, 0));
            if (counter.isSlab() && path.equals("/proc/slabinfo")) {
                values.merge(counter.name().split(" ")[0], growth, Long::sum);
            }
            for (LeakCounter.Term term : counter.terms()) {
                if (term.path().equals(path)) {
                    values.merge(term.key(), term == counter.terms().get(0) ? term.factor() * growth : 0, Long::sum);
                }
            }
        }
        if (values.keySet().stream().anyMatch(key -> key.startsWith("$"))) {
            return LongStream.rangeClosed(1, 9)
                    .mapToObj(column -> "  " + Long.toUnsignedString(values.getOrDefault("$" + column, 0L)))
                    .collect(Collectors.joining());
        }
        return values.entrySet().stream()
                .map(entry -> entry.getKey() + " " + Long.toUnsignedString(entry.getValue()) + "\n")
                .collect(Collectors.joining());
    }

    private Answer newAnswer() {
        if (state.stopped) {
            throw new GuestException("found a request after a panic or a stall, expected a restore");
        }
        return new Answer();
    }

    @Override
    public Trace run(Program program, boolean profile) {
        return answerRun(program, profile, Protocol.NO_CALL).trace();
    }

    /** A paused program leaves the state as it was, and runs again from its start when it is continued. */
    @Override
    public Trace runTo(Program program, int calls, boolean profile) {
        return answerRun(program, profile, calls + 1).trace();
    }

    @Override
    public Trace settle() {
        return answerSettle().trace();
    }

    @Override
    public Trace read(String path) {
        return answerRead(path).trace();
    }

    @Override
    public void write(String path, byte[] content) {}

    /** A user's program is an mmap in its first slice, a munmap in its second, and then passes. */
    @Override
    public Trace startExecutable(int delay) {
        slices = 0;
        return new Trace();
    }

    @Override
    public Trace continueExecutable() {
        Answer calls =
                answerRun(Program.parse(slices++ == 0 ? "setup; mmap" : "setup; munmap"), false, Protocol.NO_CALL);
        Answer answer = new Answer();
        answer.send("ok " + slices + "\n");
        answer.send(Protocol.Message.WORK, 0, 1000);
        answer.console.append(calls.console);
        calls.messages.stream()
                .filter(message -> message.type == Protocol.Message.EVENTS)
                .forEach(answer.messages::add);
        if (slices == 2) {
            answer.send(Protocol.Message.RESULT, 0, 0, 0, 0, 0);
        }
        return answer.trace();
    }

    @Override
    public Trace bootTrace() {
        return new Trace();
    }

    @Override
    public int pageSize() {
        return PAGE_SIZE;
    }

    @Override
    public void reset() {
        saved = INITIAL;
        restore();
    }

    @Override
    public void save() {
        saved = state;
    }

    @Override
    public void restore() {
        state = saved;
    }

    @Override
    public String whyNoSnapshots() {
        return null;
    }

    @Override
    public void close() {}
}
