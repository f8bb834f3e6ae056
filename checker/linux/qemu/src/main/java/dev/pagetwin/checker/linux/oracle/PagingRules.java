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
 * Checks two rules about which pages of a test program a kernel keeps in memory:
 *
 * <ul>
 *   <li>A <i>full reclaim</i>, which asks the kernel to reclaim all pages, leaves no page of the program resident. This
 *       rule applies only if swap has room, nothing is locked or pinned, and the program has no file on a disk.
 *   <li>Once the LRU batches are drained, a present small page in a locked VMA is mlocked, unless it is the zero page.
 * </ul>
 *
 * <p>A program turns the rules on with the setting {@code settled=checked}, which also drains the LRU batches before
 * each call. The program's {@code observe} calls report the state of its pages, and the rules judge these reports.
 *
 * <p>Released kernels sometimes break both rules. So a broken rule counts against a patch only if the unpatched kernel
 * keeps the rule in the same program.
 */
public final class PagingRules {
    /** A full reclaim asks for this many extra pages, to cover the executor: our process that makes the calls. */
    private static final int EXECUTOR_PAGES = 256;

    /** The extra time that a full reclaim gets, so that it can visit every page. */
    private static final int FULL_RECLAIM_MICROSECONDS = 100_000;

    /**
     * The arguments that make a program unfit for the rules. With UNCHECKED, the VMAs are not known. With HUGETLB or
     * DEVICE, the pages are on no LRU list. With the others, a call may end half-way.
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

    /** Whether a failure reports that one of the two rules is broken. */
    public static boolean isPagingFailure(Failure failure) {
        return PAGING_FAILURES.contains(failure.kind());
    }

    /** Whether the rules could judge this program if it turned them on. */
    public static boolean canJudge(Program program) {
        return UNFIT_ARGS.stream().noneMatch(program::uses);
    }

    /** Returns the call for a full reclaim. {@code memory} is the specification's view of the program's VMAs. */
    public static Call fullReclaim(Memory memory) {
        int pages = EXECUTOR_PAGES + (int) vmas(memory).filter(Vma::mapped).count();
        return Call.of(CallType.RECLAIM)
                .with(Arg.LEN, Math.min(pages, Arg.LEN.max()))
                .with(Arg.WAIT, FULL_RECLAIM_MICROSECONDS);
    }

    /**
     * Whether a full reclaim after this program must free every page. Pages may stay if swap can run out, or if a page
     * may be pinned or locked. They may also stay if the program has a file on a disk, since reclaim does not write
     * dirty file pages.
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

    /** Whether the rule on mlock has any page to judge. */
    public static boolean hasLockedVma(Memory memory) {
        return vmas(memory).anyMatch(vma -> vma.has(Vma.Flag.LOCKED));
    }

    /** The VMA at each page of each live process. */
    private static Stream<Vma> vmas(Memory memory) {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::isAlive)
                .boxed()
                .flatMap(mm -> IntStream.range(0, memory.pages()).mapToObj(va -> memory.vma(mm, va)));
    }

    /**
     * Judges the pages that a call has reported. Returns null if they keep the rules, or if the rules do not apply.
     *
     * @param number the number of the call, counted from 1
     * @param memory the VMAs at that call
     */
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

    /** Whether the last call, apart from {@code observe} calls, is a full reclaim. */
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

    /**
     * Whether a page still takes up a frame. "present" comes from pagemap, and "resident" from mincore(2). The zero
     * page and special pages are present, and guard markers are resident, but none of these takes up a frame.
     */
    private static boolean takesMemory(PageState page) {
        return page.has("present")
                ? !page.has("zero") && !page.has("special")
                : page.has("resident") && !page.has("guard");
    }

    /** Whether a present small page in a locked VMA is not mlocked. */
    private static boolean lacksMlockedFlag(PageState page, Vma vma) {
        // A kernel without /proc/kpageflags shows no flags, so "mlocked" would always seem to be missing. We recognise
        // such a kernel by the lack of "uptodate", which an ordinary mapped page has.
        boolean showsFlags = page.has("uptodate");
        // "head" and "tail" mark the pages of a large folio.
        boolean isKnownSmallPage = showsFlags && !page.has("head") && !page.has("tail");
        return vma.has(Vma.Flag.LOCKED)
                && page.has("present")
                && isKnownSmallPage
                && !page.has("zero")
                && !page.has("mlocked");
    }
}
