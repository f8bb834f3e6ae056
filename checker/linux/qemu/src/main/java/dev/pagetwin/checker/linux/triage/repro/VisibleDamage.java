package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Extends a failing program until a process can see the failure. Our checks of page tables and invariants report a bug
 * before it has damaged any data, but a short reproducer is an ordinary program, which can only read wrong values. So
 * this class appends writes, swap-outs and reads, and runs each such program until a program reads a wrong value.
 */
final class VisibleDamage {
    private static final int SWAP_IO_MICROSECONDS = 100_000;

    private VisibleDamage() {}

    /**
     * Returns a counterexample whose failure an ordinary program can see.
     *
     * @throws NoShortReproducer if none is found
     */
    static KernelCex extendUntilVisible(KernelCex cex, Runner runner) throws NoShortReproducer {
        Failure failure = cex.finding().failure();
        if (failure.mismatch() != null || ParentCheck.canDetect(failure)) {
            return cex;
        }
        // Fail early if a call has no short form, such as a race. CTemplates.of throws for it.
        for (Call call : cex.finding().program().calls()) {
            CTemplates.templatesFor(call);
        }
        for (Program longer : continuations(cex.finding().program())) {
            Failure wrong = runner.run(longer).findWrongValue(cex.pageSize());
            if (wrong != null && wrong.mismatch() != null) {
                return new KernelCex(cex.kernel(), cex.pageSize(), cex.replay(), new Finding(longer, wrong));
            }
        }
        throw new NoShortReproducer("a process sees no wrong value, even after further writes and a swap-out");
    }

    /**
     * Returns the longer programs to try, the shortest first. Each ends with reads by every process. A write before the
     * reads reveals a page that is wrongly shared or writable. A swap-out before the reads reveals a page that is
     * wrongly clean.
     */
    private static List<Program> continuations(Program program) {
        List<Call> reads = oneCallPerProcess(program, CallType.READ);
        Program written = program;
        for (Call write : oneCallPerProcess(program, CallType.STORE)) {
            written = written.followedBy(List.of(write)).followedBy(reads);
        }
        // MADV_PAGEOUT skips a page that two processes map, and leaves a page in the swap cache during its I/O. So the
        // last program also reclaims.
        Program pagedOut = withWaitsForIo(program.followedBy(oneCallPerProcess(program, CallType.PAGEOUT)));

        Program reclaimed = pagedOut.followedBy(oneCallPerProcess(program, CallType.RECLAIM));
        return Stream.of(program, withDistinctData(written), withDistinctData(pagedOut), withDistinctData(reclaimed))
                .map(start -> start.followedBy(reads).withoutUndefinedCalls())
                .toList();
    }

    /**
     * One call of this type on all pages for each possible process. {@link Program#withoutUndefinedCalls} later drops
     * the calls of processes that do not exist.
     */
    private static List<Call> oneCallPerProcess(Program program, CallType type) {
        Call call = Call.of(type).with(Arg.LEN, program.setup().get(Arg.PAGES)).with(Arg.DATA, 1);

        return Arg.MM.words().stream().map(mm -> call.with(Arg.MM, mm)).toList();
    }

    /**
     * Adds a sleep after each page-out. Otherwise I/O that is still under way could carry a later write to the swap
     * device.
     */
    private static Program withWaitsForIo(Program program) {
        List<Call> calls = new ArrayList<>();
        for (Call call : program.calls()) {
            calls.add(call);
            if (call.type() == CallType.PAGEOUT) {
                calls.add(Call.of(CallType.SLEEP).with(Arg.MM, call.mm()).with(Arg.WAIT, SWAP_IO_MICROSECONDS));
            }
        }
        return new Program(program.setup(), calls);
    }

    /**
     * Gives each write a value of its own. Shrinking has made them all store 1, so that a lost write would not show.
     */
    private static Program withDistinctData(Program program) {
        List<Call> calls = new ArrayList<>();
        int writes = 0;
        for (Call call : program.calls()) {
            if (call.get(Arg.DATA) == 1) {
                // Use the values from 1 to Content.COPIED in turn.
                calls.add(call.with(Arg.DATA, 1 + writes % Content.COPIED));
                writes++;
            } else {
                calls.add(call);
            }
        }
        return new Program(program.setup(), calls);
    }
}
