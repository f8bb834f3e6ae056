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
 * The programs that differ from a given one by one edit: a call dropped, reordered, added, or narrowed to half of its
 * range. The calls of a race are dropped or reordered together.
 */
final class NearbyPrograms {
    /** Differs from 1, which the calls of a shrunk program store. */
    private static final int STORED_VALUE = 2;

    private static final int SECOND_PROCESS = 1;
    private static final int THIRD_PROCESS = 2;

    private final Program program;
    private final List<Step> steps;

    private NearbyPrograms(Program program) {
        this.program = program;
        this.steps = program.steps();
    }

    /**
     * The likeliest to show the bug come first, and {@code suspects} are the first calls to be added. Programs that are
     * unsupported or undefined are left out.
     */
    static Stream<Program> of(Program program, List<Call> suspects, Capabilities kernel) {
        NearbyPrograms nearby = new NearbyPrograms(program);
        // Each supplier makes the programs for one kind of edit, but only when the stream gets that far.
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
                .filter(edited -> kernel.missingFeatureFor(edited) == null)
                .filter(NearbyPrograms::hasOnlyDefinedCalls);
    }

    private static boolean hasOnlyDefinedCalls(Program program) {
        return program.equals(program.withoutUndefinedCalls());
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
     * The patch may make a call work piece by piece, and an old bug may show when only the first piece is done. The
     * base reaches that state only with a smaller range.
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

    private Set<Call> callsToAdd() {
        Set<Call> calls = new LinkedHashSet<>(program.calls());
        CallTable.stateChangingCalls().forEach(builder -> calls.add(builder.call()));
        CallTable.rows().forEach(row -> calls.add(Call.of(row.type())));
        calls.removeIf(call ->
                call.type() == CallType.SETUP || CallTable.row(call.type()).has(CallRow.Flag.SLOW));
        return calls;
    }

    private List<Program> withCallAdded(Call call) {
        List<Program> programs = new ArrayList<>();
        for (int position = steps.size(); position >= 0; position--) {
            for (Range pages : pagesAround(position)) {
                Call adapted = adapt(call, pages);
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

    /** The page ranges of the steps before and after a position, and of step 0, which usually maps all pages. */
    private Set<Range> pagesAround(int position) {
        Set<Range> ranges = new LinkedHashSet<>();
        for (int index : List.of(position - 1, position, 0)) {
            if (index >= 0 && index < steps.size()) {
                ranges.add(steps.get(index).first().range());
            }
        }
        return ranges;
    }

    /** Each call ignores the arguments that it does not take. */
    private Call adapt(Call call, Range pages) {
        boolean alreadyForks = program.calls().stream().anyMatch(other -> other.type() == CallType.FORK);
        // The default is node 0, and uses() is true if the program gives another value anywhere.
        boolean alreadyUsesNode1 = program.uses(Arg.NODE);
        int endOfProgramsPages = program.setup().get(Arg.PAGES);
        return AddressSpace.callOnRange(call, pages)
                .with(Arg.RACE, 0)
                .with(Arg.DELAY, 0)
                .with(Arg.RESUME, 0)
                // A fork creates a process that the program does not use yet.
                .with(Arg.CHILD, alreadyForks ? THIRD_PROCESS : SECOND_PROCESS)
                // A call with a destination, such as mremap, goes beyond all other pages.
                .with(Arg.TO, endOfProgramsPages)
                // A migration goes to NUMA node 1, or back to node 0.
                .with(Arg.NODE, alreadyUsesNode1 ? 0 : 1)
                // A swapoff turns off the swap device that the program uses.
                .with(Arg.SWAP, program.setup().get(Arg.SWAP))
                .with(Arg.DATA, STORED_VALUE)
                .with(Arg.TAG, STORED_VALUE);
    }
}
