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
 * Builds the calls that end a test, for {@link AddressSpace#readBack}. They swap the pages out and read them again. A
 * kernel that has lost a dirty bit or an MTE tag then returns other contents than the specification predicts.
 *
 * <p>A <em>window</em> is an address range in which the folio under test may be; see {@link Mapping}. To save time,
 * only a few sample pages of each window are read.
 */
final class ReadBackCalls {
    /** The byte that is stored to test whether a page is write-protected. The tested calls never store this value. */
    private static final int PROBE_DATA = 41;

    private final AddressSpace space;

    /** The specification's state at the end of the test, before the read-back. */
    private final Memory memory;

    /** The call that first mapped the folio. */
    private final Call firstMmap;

    ReadBackCalls(AddressSpace space, Call firstMmap) {
        this.space = space;
        this.memory = space.memory();
        this.firstMmap = firstMmap;
    }

    /** Returns all calls of the read-back, in order. */
    List<Call> build() {
        List<Integer> processes = space.processes();
        List<Range> windows = space.windows().usedWindows();
        int survivor = processes.get(0);
        List<Range> survivorWindows =
                windows.stream().filter(window -> window.mm() == survivor).toList();
        List<Call> calls = new ArrayList<>();
        if (processes.size() > 1) {
            // MADV_PAGEOUT skips a page that two processes map, so all processes but one read their pages and exit.
            List<Range> otherWindows = windows.subList(survivorWindows.size(), windows.size());
            calls.addAll(evictAndRead(otherWindows));
            for (int mm : processes.subList(1, processes.size())) {
                calls.add(Call.of(CallType.EXIT).with(Arg.MM, mm));
            }
        }
        calls.addAll(evictAndRead(survivorWindows));
        calls.addAll(mapAndReadSharedFile(survivor));
        if (memory.usesHugetlb() || space.hasCalled(CallType.MLOCK)) {
            // A last call checks the kernel's accounting of huge or locked pages.
            CallType accountingCheck =
                    memory.usesHugetlb() || memory.isUnchecked() ? CallType.MUNMAP_ALL : CallType.VMLCK;
            calls.add(space.helperCalls().byFirstProcess(accountingCheck));
        }
        return calls;
    }

    /**
     * If the last call may have unmapped the pages of a shared file, returns calls that map them again, and read them
     * before and after an eviction. The new mapping is needed because MADV_PAGEOUT sees only mapped pages.
     */
    private List<Call> mapAndReadSharedFile(int mm) {
        CallType last = space.lastCall().type();
        Call mmap = firstMmap.with(Arg.MM, mm);
        boolean unmaps = CallTable.row(last).has(CallRow.Flag.DESTRUCTIVE) || last == CallType.EXIT;
        boolean isEvictableFile = mmap.is(Arg.MAP, "shared") && !memory.usesHugetlb();
        if (!unmaps || !isEvictableFile || !memory.defines(mmap)) {
            return List.of();
        }
        List<Call> reads = FolioWindows.samples(mmap.range()).stream()
                .map(page -> on(CallType.READ, page))
                .toList();
        List<Call> calls = new ArrayList<>();
        calls.add(mmap);
        calls.addAll(reads);
        calls.addAll(space.helperCalls().eviction(FolioWindows.accessedPages(mmap.range())));
        calls.addAll(reads);
        return calls;
    }

    /**
     * Returns the calls that evict some windows and read sample pages of each. A page is made readable first if need
     * be, and a KVM guest that has stored tags reads its tags too.
     */
    private List<Call> evictAndRead(List<Range> windows) {
        List<Range> accessedRanges = new ArrayList<>();
        windows.forEach(window -> accessedRanges.addAll(FolioWindows.accessedPages(window)));
        List<Call> calls = space.helperCalls().eviction(accessedRanges);
        List<Range> pages = windows.stream().flatMap(this::pagesToRead).toList();
        for (Range page : pages) {
            Vma vma = memory.vma(page.mm(), page.va());
            if (vma.mapped() && !vma.has(Vma.Flag.READ)) {
                calls.add(on(CallType.MPROTECT, page));
            }
            Call tagLoadByGuest = on(CallType.GUEST_LDG, page);
            if (space.hasCalled(CallType.GUEST_STG) && memory.defines(tagLoadByGuest)) {
                calls.add(tagLoadByGuest);
            }
            calls.add(on(CallType.READ, page));
        }
        if (space.hasCalled(CallType.UFFD_REGISTER)) {
            calls.addAll(probeWriteProtection(windows, pages));
        }
        return calls;
    }

    /**
     * Returns the calls that show whether userfaultfd write-protects the pages. Normally a store is enough, since it
     * faults to the handler. In asynchronous mode it does not, so pagemap is also read before and after the stores.
     */
    private List<Call> probeWriteProtection(List<Range> windows, List<Range> pages) {
        List<Call> pagemapQueries = windows.stream()
                .map(window -> on(CallType.UFFD_PROTECTED, window))
                .filter(query -> memory.setup().is(Arg.TRACKING, "async") && memory.defines(query))
                .toList();
        List<Call> calls = new ArrayList<>(pagemapQueries);
        pages.forEach(page -> calls.add(on(CallType.STORE, page).with(Arg.DATA, PROBE_DATA)));
        pagemapQueries.forEach(query -> calls.add(query.with(Arg.SCAN, true)));
        return calls;
    }

    /**
     * Returns the sample pages of a window, and the pages on both sides of each end of the last call's range. An
     * off-by-one error in a batched PTE operation shows only there.
     */
    private Stream<Range> pagesToRead(Range window) {
        Range last = space.lastCall().range();
        Stream<Range> edges = Stream.of(last.va() - 1, last.va(), last.end() - 1, last.end())
                .filter(va -> window.va() <= va && va < window.end())
                .map(va -> window.page(va - window.va()));
        return Stream.concat(FolioWindows.samples(window).stream(), edges).distinct();
    }

    private static Call on(CallType type, Range range) {
        return AddressSpace.on(Call.of(type), range);
    }
}
