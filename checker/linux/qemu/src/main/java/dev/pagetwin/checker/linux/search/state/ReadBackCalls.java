package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Builds the read-back, the calls that end a test: they swap the pages out and read them again, which shows a lost
 * dirty bit or tag. To save time, only sample pages of each window are read.
 */
final class ReadBackCalls {
    /** The tested calls never store this value. */
    private static final int WRITE_TEST_DATA = 41;

    private final AddressSpace space;

    private final Memory memory;

    private final Call firstMmap;

    ReadBackCalls(AddressSpace space, Call firstMmap) {
        this.space = space;
        this.memory = space.memory();
        this.firstMmap = firstMmap;
    }

    List<Call> build() {
        List<Integer> processes = space.processes();
        List<Range> windows = space.windows().usedWindows();
        int survivor = processes.get(0);
        List<Range> survivorWindows =
                windows.stream().filter(window -> window.mm() == survivor).toList();
        List<Call> calls = new ArrayList<>();
        if (processes.size() > 1) {
            // MADV_PAGEOUT skips a page that two processes map. So all processes but the survivor read their pages and
            // exit.
            List<Range> otherWindows =
                    windows.stream().filter(window -> window.mm() != survivor).toList();
            calls.addAll(evictAndRead(otherWindows));
            for (int mm : processes.subList(1, processes.size())) {
                calls.add(Call.of(CallType.EXIT).with(Arg.MM, mm));
            }
        }
        calls.addAll(evictAndRead(survivorWindows));
        calls.addAll(mapAndReadSharedFile(survivor));
        if (memory.usesHugetlb() || space.hasCalled(CallType.MLOCK)) {
            calls.add(space.byFirstProcess(accountingCheck()));
        }
        return calls;
    }

    private CallType accountingCheck() {
        if (memory.usesHugetlb() || memory.isUnchecked()) {
            // Unmap everything, and see what VmLck and HugetlbPages still count. That needs no prediction.
            return CallType.MUNMAP_ALL;
        }
        return CallType.VMLCK;
    }

    /** Needed if the last call may have unmapped the file's pages, because MADV_PAGEOUT sees only mapped pages. */
    private List<Call> mapAndReadSharedFile(int mm) {
        CallType last = space.lastCall().type();
        Call mmap = firstMmap.with(Arg.MM, mm);
        // A destructive call discards the state of its pages, as an mmap over them does.
        boolean mayHaveUnmapped = CallTable.row(last).has(CallRow.Flag.DESTRUCTIVE) || last == CallType.EXIT;
        boolean isEvictableFile = mmap.is(Arg.MAP, "shared") && !memory.usesHugetlb();
        if (!mayHaveUnmapped || !isEvictableFile || !memory.defines(mmap)) {
            return List.of();
        }
        List<Call> reads = FolioWindows.samples(mmap.range()).stream()
                .map(page -> callOn(CallType.READ, page))
                .toList();
        List<Call> calls = new ArrayList<>();
        calls.add(mmap);
        calls.addAll(reads);
        calls.addAll(space.eviction(FolioWindows.accessedPages(mmap.range())));
        calls.addAll(reads);
        return calls;
    }

    private List<Call> evictAndRead(List<Range> windows) {
        List<Range> accessedRanges = new ArrayList<>();
        windows.forEach(window -> accessedRanges.addAll(FolioWindows.accessedPages(window)));
        List<Call> calls = space.eviction(accessedRanges);
        List<Range> pages = windows.stream().flatMap(this::pagesToRead).toList();
        for (Range page : pages) {
            Vma vma = memory.vma(page.mm(), page.va());
            if (vma.mapped() && !vma.has(Vma.Flag.READ)) {
                // The default protection of this call is read and write.
                calls.add(callOn(CallType.MPROTECT, page));
            }
            Call tagLoadByGuest = callOn(CallType.GUEST_LDG, page);
            if (space.hasCalled(CallType.GUEST_STG) && memory.defines(tagLoadByGuest)) {
                calls.add(tagLoadByGuest);
            }
            calls.add(callOn(CallType.READ, page));
        }
        if (space.hasCalled(CallType.UFFD_REGISTER)) {
            calls.addAll(checkWriteProtection(windows, pages));
        }
        return calls;
    }

    /**
     * In asynchronous mode the userfaultfd handler sees no fault, so the protected pages are also counted through
     * pagemap, before and after the stores.
     */
    private List<Call> checkWriteProtection(List<Range> windows, List<Range> pages) {
        boolean isAsync = memory.setup().is(Arg.TRACKING, "async");
        List<Range> countedWindows = isAsync ? windows : List.of();
        List<Call> pagemapQueries = countedWindows.stream()
                .map(window -> callOn(CallType.UFFD_PROTECTED, window))
                .filter(memory::defines)
                .toList();
        List<Call> calls = new ArrayList<>(pagemapQueries);
        pages.forEach(page -> calls.add(callOn(CallType.STORE, page).with(Arg.DATA, WRITE_TEST_DATA)));
        // The second count uses the ioctl PAGEMAP_SCAN in place of read().
        pagemapQueries.forEach(query -> calls.add(query.with(Arg.SCAN, true)));
        return calls;
    }

    /** Includes the edges of the last call's range: an off-by-one error in a batched PTE operation shows only there. */
    private Stream<Range> pagesToRead(Range window) {
        Range last = space.lastCall().range();
        Stream<Range> edges = Stream.of(last.va() - 1, last.va(), last.end() - 1, last.end())
                .filter(va -> window.va() <= va && va < window.end())
                .map(va -> window.page(va - window.va()));
        return Stream.concat(FolioWindows.samples(window).stream(), edges).distinct();
    }

    private static Call callOn(CallType type, Range range) {
        return AddressSpace.callOnRange(Call.of(type), range);
    }
}
