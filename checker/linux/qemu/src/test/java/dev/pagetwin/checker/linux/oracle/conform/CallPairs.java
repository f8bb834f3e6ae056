package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.AnyCalls;
import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errors;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Litmus tests with every pair of some calls, in either process, between a start and a full reclaim. Every page is read
 * back.
 */
final class CallPairs {
    /** Small pages, a large folio, pages that are mapped and in the swap cache, and shmem. Each has four pages. */
    private static final String STARTS = """
            setup; mmap len=4 mte=yes; FILL
            setup order=2; mmap len=4 mte=yes; FILL
            setup swap=loop readahead=none; mmap len=4 mte=yes; FILL; madvise.pageout len=4; read len=3
            setup readahead=none; mmap len=4 mte=yes map=shared; FILL
            """.replace("FILL", "store len=4 data=1; stg len=4 tag=7");

    /** The calls besides each advice on all pages. Those on a part split the VMA or the folio. */
    private static final String CALLS = """
            exit; munmap va=3; mprotect va=3 prot=ro; mremap va=2 len=2 to=6; mlock va=1; mlock len=4 populate=yes
            store va=1 data=2; madvise.free va=2 len=2; soft-offline; ksm len=4
            """;

    private static final int PAGES = 4;
    private static final Call RECLAIM = Call.parse("reclaim len=64 wait=100000");

    private CallPairs() {}

    /** The programs of each start, without and with a fork. A pair whose calls are not defined is left out. */
    static List<Program> programs() {
        List<Program> programs = new ArrayList<>();
        for (String line : STARTS.split("\n")) {
            Program written = Program.parse(line);
            Program start = new Program(
                    written.setup().with(Arg.PAGES, RECLAIM.len()).with(Arg.SETTLED, true), written.calls());
            addPairs(programs, start, callsOf(0));
            addPairs(programs, start.followedBy(List.of(Call.parse("fork child=B"))), callsOf(0, 1));
        }
        return programs;
    }

    private static List<Call> callsOf(int... processes) {
        List<Call> forms =
                new ArrayList<>(Stream.of(CALLS.split("[;\n]")).map(Call::parse).toList());
        for (CallType type : CallType.values()) {
            Call advice = Call.of(type).with(Arg.LEN, PAGES);
            if (type.text().startsWith("madvise.") && CallPlans.unsupportedPartOf(advice) == null) {
                forms.add(advice);
            }
        }
        List<Call> calls = new ArrayList<>();
        for (int mm : processes) {
            forms.forEach(form -> calls.add(form.with(Arg.MM, mm)));
        }
        return calls;
    }

    private static void addPairs(List<Program> programs, Program start, List<Call> calls) {
        Memory initial = Memory.initial(start.setup());
        for (Step step : start.steps()) {
            initial = step.predictVmas(initial);
        }
        for (Call first : calls) {
            Memory between = after(initial, first);
            for (Call second : between == null ? List.<Call>of() : calls) {
                Memory end = after(between, second);
                if (end != null) {
                    Call reclaim = RECLAIM.with(Arg.MM, end.isAlive(0) ? 0 : 1);
                    programs.add(start.followedBy(List.of(first, second, reclaim))
                            .followedBy(AnyCalls.onAllPages(end, Call.of(CallType.READ))));
                }
            }
        }
    }

    /** The state after a call, which may have to fail. Null if it is not defined, or leaves no process. */
    private static Memory after(Memory memory, Call call) {
        Memory after = memory.isAlive(call.mm())
                ? new Step(Errors.withDocumentedError(memory, call)).predictVmas(memory)
                : null;
        return after != null && (after.isAlive(0) || after.isAlive(1)) ? after : null;
    }
}
