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
 * Extends a failing program with writes, swap-outs and reads until it reads a wrong value. pagetwin inspects the page
 * tables, and so often reports a bug before any data is damaged; a {@link ShortReproducer} cannot.
 */
final class VisibleDamage {
    private static final int SWAP_IO_MICROSECONDS = 100_000;

    private VisibleDamage() {}

    /** @throws NoShortReproducer if none is found */
    static KernelCex extendUntilVisible(KernelCex cex, Runner runner) throws NoShortReproducer {
        Failure failure = cex.finding().failure();
        boolean readsWrongValue = failure.mismatch() != null;
        // A reproducer can also detect a crash or a leak, from a parent process.
        if (readsWrongValue || ParentCheck.canDetect(failure)) {
            return cex;
        }
        // Give up early if a call cannot be written as plain C, such as a race. templatesFor throws for such a call.
        for (Call call : cex.finding().program().calls()) {
            CTemplates.templatesFor(call);
        }
        for (Program longer : extendedPrograms(cex.finding().program())) {
            Failure wrongRead = runner.run(longer).findWrongValue(cex.pageSize());
            if (wrongRead != null && wrongRead.mismatch() != null) {
                return new KernelCex(cex.kernel(), cex.pageSize(), cex.replay(), new Finding(longer, wrongRead));
            }
        }
        throw new NoShortReproducer("a process sees no wrong value, even after further writes and a swap-out");
    }

    /**
     * A write before the reads reveals a page that is wrongly shared or writable, and a swap-out one that is wrongly
     * clean.
     */
    private static List<Program> extendedPrograms(Program program) {
        List<Call> reads = oneCallPerProcess(program, CallType.READ);
        Program written = program;
        for (Call write : oneCallPerProcess(program, CallType.STORE)) {
            written = written.followedBy(List.of(write)).followedBy(reads);
        }
        Program pagedOut = withWaitsForIo(program.followedBy(oneCallPerProcess(program, CallType.PAGEOUT)));
        // MADV_PAGEOUT may leave a page in memory: it skips a page that two processes map, and a page under I/O stays
        // in the swap cache. So the last program also triggers reclaim.
        Program reclaimed = pagedOut.followedBy(oneCallPerProcess(program, CallType.RECLAIM));
        return Stream.of(program, withDistinctData(written), withDistinctData(pagedOut), withDistinctData(reclaimed))
                .map(start -> start.followedBy(reads).withoutUndefinedCalls())
                .toList();
    }

    /** {@link Program#withoutUndefinedCalls} later drops the calls of processes that do not exist. */
    private static List<Call> oneCallPerProcess(Program program, CallType type) {
        Call call = Call.of(type).with(Arg.LEN, program.setup().get(Arg.PAGES)).with(Arg.DATA, 1);
        return Arg.MM.words().stream().map(mm -> call.with(Arg.MM, mm)).toList();
    }

    /**
     * Without a wait, data that the program writes next could still reach the swap device as part of the page-out's
     * I/O.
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

    /** Shrinking has made the writes store 1, so a lost write would go unnoticed: the page already holds that byte. */
    private static Program withDistinctData(Program program) {
        List<Call> calls = new ArrayList<>();
        int writes = 0;
        for (Call call : program.calls()) {
            if (call.get(Arg.DATA) == 1) {
                // Use the bytes 1, 2, 3 and so on. Start again after Content.COPIED (200), the highest plain byte.
                calls.add(call.with(Arg.DATA, 1 + writes % Content.COPIED));
                writes++;
            } else {
                calls.add(call);
            }
        }
        return new Program(program.setup(), calls);
    }
}
