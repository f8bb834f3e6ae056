package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Lists the programs that differ from a given one by one edit: a call is dropped, narrowed to half of its range, moved
 * or added. {@link NearbyInquiry} runs them on the kernel without the patch, to see whether that kernel shows the same
 * bug in a similar program. Calls that race form one step, and are dropped or moved together.
 */
final class NearbyPrograms {
    /** The value that an added call stores. Shrunk programs store 1. */
    private static final int STORED_VALUE = 2;

    // The numbers of the processes that a fork can create. A program starts with process 0.
    private static final int SECOND_PROCESS = 1;
    private static final int THIRD_PROCESS = 2;

    private final Program program;
    private final List<Step> steps;

    private NearbyPrograms(Program program) {
        this.program = program;
        this.steps = program.steps();
    }

    /**
     * Lists the nearby programs that the specification defines and the kernel can run, the likeliest first.
     *
     * @param suspects the calls to add first. Every other type of call follows, unless it is slow.
     */
    static Stream<Program> of(Program program, List<Call> suspects, Capabilities kernel) {
        NearbyPrograms nearby = new NearbyPrograms(program);
        List<Supplier<List<Program>>> edits = new ArrayList<>();
        edits.add(nearby::withOneStepDropped);
        edits.add(nearby::withOneRangeHalved);
        suspects.forEach(call -> edits.add(() -> nearby.withCallAdded(call)));
        edits.add(nearby::withOneStepMoved);
        nearby.callsToAdd().forEach(call -> edits.add(() -> nearby.withCallAdded(call)));
        return edits.stream()
                .flatMap(edit -> edit.get().stream())
                .distinct()
                .filter(edited -> !edited.calls().isEmpty() && !edited.equals(program))
                // Keep a program only if the kernel lacks no feature for it, and none of its calls is undefined.
                .filter(edited ->
                        kernel.missingFeatureFor(edited) == null && edited.equals(edited.withoutUndefinedCalls()));
    }

    private List<Program> withOneStepDropped() {
        List<Program> programs = new ArrayList<>();
        for (int index = 0; index < steps.size(); index++) {
            List<Step> edited = new ArrayList<>(steps);
            edited.remove(index);
            programs.add(Program.of(program.setup(), edited));
        }
        return programs;
    }

    /**
     * The programs in which one call gets only the first or the second half of its range. A patch may make a call
     * process its range piece by piece. The unpatched kernel then reaches the same state only if the call is given a
     * single piece.
     */
    private List<Program> withOneRangeHalved() {
        List<Program> programs = new ArrayList<>();
        for (int index = 0; index < program.calls().size(); index++) {
            int length = program.calls().get(index).get(Arg.LEN);
            int half = length / 2;
            if (half > 0) {
                programs.add(program.with(index, call -> call.with(Arg.LEN, half)));
                programs.add(program.with(
                        index, call -> call.with(Arg.VA, call.va() + half).with(Arg.LEN, length - half)));
            }
        }
        return programs;
    }

    private List<Program> withOneStepMoved() {
        List<Program> programs = new ArrayList<>();
        for (int from = 0; from < steps.size(); from++) {
            for (int to = 0; to < steps.size(); to++) {
                List<Step> edited = new ArrayList<>(steps);
                edited.add(to, edited.remove(from));
                programs.add(Program.of(program.setup(), edited));
            }
        }
        return programs;
    }

    /** The program's own calls, then the calls that change the state of pages, then the rest. */
    private Set<Call> callsToAdd() {
        Set<Call> calls = new LinkedHashSet<>(program.calls());
        CallTable.builders().forEach(builder -> calls.add(builder.call()));
        CallTable.rows().forEach(row -> calls.add(Call.of(row.type())));
        calls.removeIf(call ->
                call.type() == CallType.SETUP || CallTable.row(call.type()).has(CallRow.Flag.SLOW));
        return calls;
    }

    /** The programs with this call inserted at each position, from the end backwards, on each likely range of pages. */
    private List<Program> withCallAdded(Call call) {
        List<Program> programs = new ArrayList<>();
        for (int position = steps.size(); position >= 0; position--) {
            for (Range pages : pagesAround(position)) {
                Call adapted = adapt(call, pages);
                // Enlarge the program's address space if the call needs that.
                int size = Math.max(
                        program.setup().get(Arg.PAGES), adapted.destination().end());
                if (size <= Arg.PAGES.max()) {
                    List<Step> edited = new ArrayList<>(steps);
                    edited.add(position, new Step(adapted));
                    programs.add(Program.of(program.setup().with(Arg.PAGES, size), edited));
                }
            }
        }
        return programs;
    }

    /** The pages of the calls before and after a position, and of the first call, which mostly maps them all. */
    private Set<Range> pagesAround(int position) {
        Set<Range> ranges = new LinkedHashSet<>();
        for (int index : List.of(position - 1, position, 0)) {
            if (index >= 0 && index < steps.size()) {
                ranges.add(steps.get(index).first().range());
            }
        }
        return ranges;
    }

    /**
     * Adapts a call to this program and to a range of pages. The adapted call does not race. If it is a fork, it
     * creates a process that the program does not use yet. If it is a move, its destination lies beyond all other
     * pages. Arguments that the call does not take are ignored.
     */
    private Call adapt(Call call, Range pages) {
        boolean forks = program.calls().stream().anyMatch(other -> other.type() == CallType.FORK);
        boolean migrates = program.uses(Arg.NODE);
        // A migration goes to node 1, or back to node 0 if the program already uses node 1.
        return AddressSpace.on(call, pages)
                .with(Arg.RACE, 0)
                .with(Arg.DELAY, 0)
                .with(Arg.RESUME, 0)
                .with(Arg.CHILD, forks ? THIRD_PROCESS : SECOND_PROCESS)
                .with(Arg.TO, program.setup().get(Arg.PAGES))
                .with(Arg.NODE, !migrates)
                .with(Arg.SWAP, program.setup().get(Arg.SWAP))
                .with(Arg.DATA, STORED_VALUE)
                .with(Arg.TAG, STORED_VALUE);
    }
}
