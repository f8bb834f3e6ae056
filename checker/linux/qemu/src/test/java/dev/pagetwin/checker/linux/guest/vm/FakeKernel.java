package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The image of a {@link FakeVm}: the specification, and some bugs.
 *
 * @param shift what a harmless patch does: so many more allocations, and some more instructions, at the start of each
 *     call
 */
public record FakeKernel(List<FakeBug> bugs, int shift) implements Vm.Image {
    public static final FakeKernel CORRECT = new FakeKernel(List.of(), 0);

    /** The duration of a call, in instructions like all times here. */
    static final int CALL_DURATION = 40_000;

    /** The subject of a race at a changed line, whose calls have no conflict when each runs alone. */
    private static final String UNRECORDED = "unrecorded";

    private static final int WINDOW_START = 5000;
    private static final int WINDOW_LENGTH = 400;
    private static final int DELAY_PER_SHIFT = 3000;
    private static final int ALLOCATIONS = 4;

    /** Parses {@link FakeBug}s and at most one {@code shift N}, separated by semicolons. */
    public static FakeKernel parse(String text) {
        List<String> clauses = Stream.of(text.split(";"))
                .map(String::strip)
                .filter(clause -> !clause.isEmpty())
                .toList();
        return new FakeKernel(
                clauses.stream()
                        .filter(clause -> !clause.startsWith("shift "))
                        .map(FakeBug::parse)
                        .toList(),
                clauses.stream()
                        .filter(clause -> clause.startsWith("shift "))
                        .mapToInt(clause -> Integer.parseInt(clause.substring("shift ".length())))
                        .sum());
    }

    @Override
    public FakeVm boot(Call setup) {
        return new FakeVm(this);
    }

    @Override
    public FakeKernel withFootprints() {
        return this;
    }

    /** Whether a bug needs a call of this type in its race. All such calls conflict, around the {@link #window}. */
    boolean conflicts(CallType type) {
        return bugs.stream()
                .filter(bug -> bug.trigger().stream().anyMatch(call -> call.has(Arg.RACE)))
                .filter(bug -> !bug.subject().equals(UNRECORDED))
                .anyMatch(bug -> bug.trigger().stream().anyMatch(call -> call.type() == type));
    }

    /** Whether the {@link #window} lies in a changed line. */
    boolean windowIsInPatch() {
        return bugs.stream().anyMatch(bug -> bug.subject().equals(UNRECORDED));
    }

    /** The delay at which each call drops its lock. */
    public int window() {
        return WINDOW_START + shift * DELAY_PER_SHIFT;
    }

    boolean injects(Call call) {
        return call.has(Arg.FAIL_NTH) && call.get(Arg.FAIL_NTH) <= ALLOCATIONS + shift;
    }

    /**
     * Whether a call has the type of a pattern, and the arguments that this gives. {@code race=1} stands for any race
     * that hits the {@link #window}, and {@code fail-nth} counts before the shift.
     */
    boolean matches(Call pattern, Call call) {
        return pattern.type() == call.type()
                && pattern.type().args().stream().filter(pattern::has).allMatch(arg -> switch (arg) {
                    case RACE -> call.has(arg) && inWindow(call.get(Arg.DELAY));
                    case RESUME -> inWindow(call.get(arg));
                    case FAIL_NTH -> call.get(arg) == pattern.get(arg) + shift;
                    default -> call.get(arg) == pattern.get(arg);
                });
    }

    private boolean inWindow(int delay) {
        return delay >= window() && delay < window() + WINDOW_LENGTH;
    }

    /** The indexes of the calls that complete a subsequence. */
    List<Integer> completions(List<Call> patterns, List<Call> calls) {
        List<Integer> indexes = new ArrayList<>();
        int next = 0;
        for (int i = 0; i < calls.size() && !patterns.isEmpty(); i++) {
            if (!matches(patterns.get(next), calls.get(i))) {
                continue;
            }
            if (next == patterns.size() - 1) {
                indexes.add(i);
            } else {
                next++;
            }
        }
        return indexes;
    }
}
