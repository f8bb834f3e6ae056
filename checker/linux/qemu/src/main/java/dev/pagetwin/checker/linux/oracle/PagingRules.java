package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks two rules on what {@code observe} reports under {@code settled=checked}, which drains the LRU batches. A full
 * reclaim leaves no page resident, and a present small page in a locked VMA is mlocked. Released kernels sometimes
 * break both, so a broken rule counts only if the base keeps it.
 */
public final class PagingRules {
    /** A full reclaim asks for this many extra pages, to cover the executor. */
    private static final int EXECUTOR_PAGES = 256;

    /** The extra time that a full reclaim gets, so that it can visit every page. */
    private static final int FULL_RECLAIM_MICROSECONDS = 100_000;

    /**
     * With UNCHECKED, the VMAs are not known. With HUGETLB or DEVICE, the pages are on no LRU list. With the others, a
     * call may end half-way.
     */
    private static final Set<Arg> UNFIT_ARGS =
            EnumSet.of(Arg.UNCHECKED, Arg.HUGETLB, Arg.DEVICE, Arg.FAIL_NTH, Arg.RACE, Arg.KILL, Arg.LIMIT);

    /** The calls that keep a reference to a page, so that reclaim cannot free it. */
    private static final Set<CallType> PINNING_CALLS =
            EnumSet.of(CallType.PIN, CallType.VMSPLICE, CallType.FILE_UDMABUF);

    /** The swap devices that a program can fill up. */
    private static final Set<String> SMALL_SWAP_DEVICES = Set.of("tiny", "one-slot", "file");

    private static final Set<Failure.Kind> PAGING_FAILURES =
            EnumSet.of(Failure.Kind.STAYS_MAPPED, Failure.Kind.STAYS_CACHED, Failure.Kind.NOT_MLOCKED);

    private PagingRules() {}

    public static boolean isPagingFailure(Failure failure) {
        return PAGING_FAILURES.contains(failure.kind());
    }

    public static boolean canJudge(Program program) {
        return UNFIT_ARGS.stream().noneMatch(program::uses);
    }

    public static Call fullReclaim(Memory memory) {
        int pages = EXECUTOR_PAGES + (int) vmas(memory).filter(Vma::mapped).count();
        return Call.of(CallType.RECLAIM)
                .with(Arg.LEN, Math.min(pages, Arg.LEN.max()))
                .with(Arg.WAIT, FULL_RECLAIM_MICROSECONDS);
    }

    /**
     * Pages may stay if swap can run out, if they may be pinned or locked, or if the file is on a disk, since reclaim
     * does not write dirty file pages.
     */
    public static boolean mustReclaimAll(Program program, Memory memory) {
        List<Call> calls = Stream.concat(Stream.of(program.setup()), program.calls().stream())
                .toList();
        boolean mayLackSwap = calls.stream()
                .anyMatch(call -> call.has(Arg.SWAP) && SMALL_SWAP_DEVICES.contains(call.valueText(Arg.SWAP)));
        boolean mayPin = calls.stream().anyMatch(call -> PINNING_CALLS.contains(call.type()));
        boolean hasFileOnDisk = program.uses(Arg.FILE);
        return !mayLackSwap && !mayPin && !hasFileOnDisk && !hasLockedVma(memory);
    }

    public static boolean hasLockedVma(Memory memory) {
        return vmas(memory).anyMatch(vma -> vma.has(Vma.Flag.LOCKED));
    }

    private static Stream<Vma> vmas(Memory memory) {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::isAlive)
                .boxed()
                .flatMap(mm -> IntStream.range(0, memory.pages()).mapToObj(va -> memory.vma(mm, va)));
    }

    /** {@code number} counts calls from 1. {@code memory} has the VMAs at that call. */
    static @Nullable Failure check(Program program, Trace trace, int number, Memory memory) {
        Call call = program.calls().get(number - 1);
        // With the argument VIEW, an observe call gives another kind of report than its usual one.
        if (!program.setup().is(Arg.SETTLED, "checked") || call.type() != CallType.OBSERVE || call.has(Arg.VIEW)) {
            return null;
        }
        Program soFar = program.firstCalls(number);
        if (!canJudge(soFar)) {
            return null;
        }
        boolean mustBeReclaimed = endsInFullReclaim(soFar, memory) && mustReclaimAll(soFar, memory);
        for (PageState page : PageState.of(program, trace, number)) {
            if (mustBeReclaimed && takesMemory(page)) {
                Failure.Kind kind = page.has("present") ? Failure.Kind.STAYS_MAPPED : Failure.Kind.STAYS_CACHED;
                return Failure.of(
                        kind,
                        number,
                        "a full reclaim has left " + page + ". Nothing is locked or pinned, and swap has room");
            }
            if (lacksMlockedFlag(page, memory.vma(page.mm(), page.page()))) {
                return Failure.of(
                        Failure.Kind.NOT_MLOCKED, number, "a locked VMA has " + page + ". The LRU batches are drained");
            }
        }
        return null;
    }

    private static boolean endsInFullReclaim(Program program, Memory memory) {
        Call last = program.setup();
        for (Call call : program.calls()) {
            if (call.type() != CallType.OBSERVE) {
                last = call;
            }
        }
        Call full = fullReclaim(memory);
        return last.type() == CallType.RECLAIM && last.len() >= full.len() && last.get(Arg.WAIT) >= full.get(Arg.WAIT);
    }

    /** The zero page and special pages are present, and guard markers resident, but none takes up a frame. */
    private static boolean takesMemory(PageState page) {
        return page.has("present")
                ? !page.has("zero") && !page.has("special")
                : page.has("resident") && !page.has("guard");
    }

    private static boolean lacksMlockedFlag(PageState page, Vma vma) {
        // Without /proc/kpageflags, "mlocked" would always seem missing. So would "uptodate", which a mapped page has.
        boolean showsFlags = page.has("uptodate");
        boolean isKnownSmallPage = showsFlags && !page.has("head") && !page.has("tail");
        return vma.has(Vma.Flag.LOCKED)
                && page.has("present")
                && isKnownSmallPage
                && !page.has("zero")
                && !page.has("mlocked");
    }
}
