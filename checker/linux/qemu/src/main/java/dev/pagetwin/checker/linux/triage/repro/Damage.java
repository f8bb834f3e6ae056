package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A monitor reports a bug before its damage is read. This looks for further calls with which a process sees it. */
final class Damage {
    /** The microseconds to wait for swap I/O. */
    private static final int IO_TIME = 100_000;

    private Damage() {}

    /**
     * Returns a counterexample whose failure an ordinary program can see.
     *
     * @throws NoShortForm if none is found
     */
    static KernelCex visible(KernelCex cex, Runner runner) throws NoShortForm {
        Failure failure = cex.finding().failure();
        if (failure.mismatch() != null || ParentCheck.canDetect(failure)) {
            return cex;
        }
        // A race has no short form, whatever follows it.
        for (Call call : cex.finding().program().calls()) {
            CTemplates.of(call);
        }
        for (Program longer : continuations(cex.finding().program())) {
            Failure wrong = runner.run(longer).observed(cex.pageSize());
            if (wrong != null && wrong.mismatch() != null) {
                return new KernelCex(cex.kernel(), cex.pageSize(), cex.replay(), new Finding(longer, wrong));
            }
        }
        throw new NoShortForm("a process sees no wrong value, even after further writes and a swap-out");
    }

    /**
     * The shortest comes first. Writes show a page that is wrongly shared or writable, and a swap-out one that is
     * wrongly clean.
     */
    private static List<Program> continuations(Program program) {
        List<Call> reads = byEachProcess(program, CallType.READ);
        Program written = program;
        for (Call write : byEachProcess(program, CallType.STORE)) {
            written = written.then(List.of(write)).then(reads);
        }
        // MADV_PAGEOUT passes over a page that two processes map, and leaves one in the swap cache during its I/O.
        Program pagedOut = withWaitsForIo(program.then(byEachProcess(program, CallType.PAGEOUT)));

        Program reclaimed = pagedOut.then(byEachProcess(program, CallType.RECLAIM));
        return Stream.of(program, withDistinctData(written), withDistinctData(pagedOut), withDistinctData(reclaimed))
                .map(start -> start.then(reads).defined())
                .toList();
    }

    private static List<Call> byEachProcess(Program program, CallType type) {
        Call call = Call.of(type).with(Arg.LEN, program.setup().get(Arg.PAGES)).with(Arg.DATA, 1);

        return Arg.MM.words().stream().map(mm -> call.with(Arg.MM, mm)).toList();
    }

    /** I/O that is still under way would take a later write along to the swap device. */
    private static Program withWaitsForIo(Program program) {
        List<Call> calls = new ArrayList<>();
        for (Call call : program.calls()) {
            calls.add(call);
            if (call.type() == CallType.PAGEOUT) {
                calls.add(Call.of(CallType.SLEEP).with(Arg.MM, call.mm()).with(Arg.WAIT, IO_TIME));
            }
        }
        return new Program(program.setup(), calls);
    }

    /** Shrinking makes all writes store the same byte, and then a lost one does not show. */
    private static Program withDistinctData(Program program) {
        List<Call> calls = new ArrayList<>();
        int writes = 0;
        for (Call call : program.calls()) {
            calls.add(call.get(Arg.DATA) == 1 ? call.with(Arg.DATA, 1 + writes++ % Content.COPIED) : call);
        }
        return new Program(program.setup(), calls);
    }
}
