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
 * Lists the test programs that differ from a given program by one edit. An edit drops a call, reorders a call, adds a
 * call, or narrows a call to half of its range of pages. {@link NearbyInquiry} runs these programs on the kernel
 * without the patch, to see whether that kernel shows the same bug in a similar program.
 *
 * <p>A {@link Step} is one call, or several calls that race. A step is always dropped or reordered as a whole.
 */
final class NearbyPrograms {
    /** The data or tag that an added call stores. It differs from 1, which the calls of a shrunk program store. */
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
     * Lists the nearby programs, beginning with those that are likeliest to show the bug. A program is left out if the
     * kernel cannot run it, or if the specification does not define what one of its calls does.
     *
     * @param suspects the calls that are tried first as the added call. All other types of call are tried later,
     *     except the slow types.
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
     * The programs in which one call gets only the first or the second half of its range. This helps if the patch makes
     * a call work on its range piece by piece, and an old bug shows when only the first piece is done. The unpatched
     * kernel reaches that state only if the call is given a smaller range.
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

    /** The calls that are worth adding, the most promising first. The program's own calls lead. */
    private Set<Call> callsToAdd() {
        Set<Call> calls = new LinkedHashSet<>(program.calls());
        // These calls, which the search uses too, bring a folio into a new state. An example is mprotect to read-only.
        CallTable.stateChangingCalls().forEach(builder -> calls.add(builder.call()));
        // The table has a row for every type of call.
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
                // The setup holds the program's settings. Raise its number of pages if the call's destination needs it.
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

    /**
     * Adapts a call to this program and to a range of pages. This sets the arguments for every type of call, and each
     * call ignores those that it does not take.
     */
    private Call adapt(Call call, Range pages) {
        boolean alreadyForks = program.calls().stream().anyMatch(other -> other.type() == CallType.FORK);
        // The default is node 0, and uses() is true if the program gives another value anywhere.
        boolean alreadyUsesNode1 = program.uses(Arg.NODE);
        int endOfProgramsPages = program.setup().get(Arg.PAGES);
        return AddressSpace.callOnRange(call, pages)
                // The added call does not race, so clear RACE and the two delays of a race, DELAY and RESUME.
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
