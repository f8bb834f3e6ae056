package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.observe.PageReports;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import java.util.Arrays;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** The pagemap of a {@link FakeVm}: a page is absent, present or in swap. */
final class FakePages {
    private static final long PRESENT = 1L << 63;
    private static final long SWAPPED = 1L << 62;
    private static final long VALID_PAGE = 3;
    private static final long THP = 1L << 22;
    /** Valid, user, young and writable. */
    private static final long USER_PAGE = VALID_PAGE | 1 << 6 | 1 << 10 | 1L << 51;

    private static final long ANON_SWAPBACKED = 1 << 12 | 1 << 14;
    private static final int SWAP_TYPE_BITS = 5;
    private static final int BLOCK_ORDER = 4;
    private static final int BLOCK_PAGES = 1 << BLOCK_ORDER;

    private final long[][] entries;
    private long descriptor;
    private long flags;

    /** The number of page 0's frame and slot, or 0 if pages have none. */
    private long firstNumber;

    private boolean savesTags = true;
    private boolean reclaims = true;

    FakePages(Call setup) {
        entries = new long[Memory.PROCESSES][setup.get(Arg.PAGES)];
    }

    void make(Call call) {
        long[] own = entries[call.mm()];
        int end = Math.min(own.length, call.range().end());
        switch (call.type()) {
            case READ, LOAD, STORE, STG -> Arrays.fill(own, call.va(), end, PRESENT);
            case MMAP, MUNMAP, DONTNEED -> Arrays.fill(own, call.va(), end, 0);
            case PAGEOUT -> Arrays.setAll(own, va -> va >= call.va() && va < end && own[va] != 0 ? SWAPPED : own[va]);
            case RECLAIM -> reclaim(call);
            case SWAPOFF -> Arrays.setAll(own, va -> hasFrames() && own[va] == SWAPPED ? PRESENT : own[va]);
            case FORK -> entries[call.get(Arg.CHILD)] = own.clone();
            default -> {}
        }
    }

    /** Only a reclaim that has time takes pages. */
    private void reclaim(Call call) {
        for (long[] process : entries) {
            Arrays.setAll(process, va -> reclaims && call.has(Arg.WAIT) && process[va] != 0 ? SWAPPED : process[va]);
        }
    }

    void strike(FakeBug bug) {
        FakeBug.Effect effect = bug.effect();
        switch (effect) {
            case FRAMES -> firstNumber = bug.amount();
            case PAGE_FLAG -> flags |= 1L << bug.amount();
            case NO_PAGE_FLAG -> flags = 0;
            case UNSAVED_TAGS -> savesTags = false;
            case UNRECLAIMABLE -> reclaims = false;
            case SMALL_FOLIOS, LARGE_FOLIOS -> {
                descriptor = VALID_PAGE;
                flags = effect == FakeBug.Effect.SMALL_FOLIOS ? 0 : THP;
            }
            default -> {}
        }
    }

    boolean hasFrames() {
        return firstNumber != 0;
    }

    long[] descriptors(int mm, int pages) {
        if (hasFrames()) {
            return IntStream.range(0, pages).mapToLong(va -> descriptor(mm, va)).toArray();
        }
        long[] descriptors = new long[pages];
        for (int page = 0; descriptor != 0 && page < Math.min(pages, BLOCK_PAGES); page++) {
            descriptors[page] = descriptor | (long) page * FakeVm.PAGE_SIZE;
        }
        return descriptors;
    }

    /** The words of {@code struct page_state} for each page that a call observes. */
    long[] observed(Call call) {
        if (hasFrames()) {
            return PageReports.pagesReportedBy(call).stream()
                    .flatMapToLong(va -> withFrame(call.mm(), va))
                    .toArray();
        }
        return PageReports.pagesReportedBy(call).stream()
                .flatMapToLong(
                        va -> LongStream.of(entries[call.mm()][va], flags, 0, 0, 0, flags == THP ? BLOCK_ORDER : 0))
                .toArray();
    }

    private LongStream withFrame(int mm, int va) {
        long entry = entries[mm][va];
        if (entry == PRESENT) {
            return LongStream.of(entry | firstNumber + va, ANON_SWAPBACKED, users(va, entry), 1, 0, 0);
        }
        return LongStream.of(entry == 0 ? 0 : entry | firstNumber + va << SWAP_TYPE_BITS, 0, 0, 0, 0, 0);
    }

    /**
     * The words of a {@link GuestState} with the first page of a call: its frames, slots and mappings, each after their
     * count.
     */
    long[] state(Call call) {
        long entry = entries[call.mm()][call.va()];
        if (entry == 0) {
            return new long[3];
        }
        long number = firstNumber + call.va();
        long users = users(call.va(), entry);
        boolean present = entry == PRESENT;
        long[] frames = present
                ? new long[] {1, number, 1 << GuestState.Flag.ANONYMOUS.ordinal(), users, users, 0}
                : new long[1];
        long[] slots = present
                ? new long[1]
                : new long[] {1, number, GuestState.Use.COUNTED.ordinal(), users, savesTags ? 1 : 0};
        long[] mappings = {
            1, call.mm(), 0, descriptor(call.mm(), call.va()), present ? number : 0, present ? 0 : number, 0, 0
        };
        return Stream.of(frames, slots, mappings).flatMapToLong(LongStream::of).toArray();
    }

    private long descriptor(int mm, int va) {
        long entry = entries[mm][va];
        return entry == 0 ? 0 : (firstNumber + va) * FakeVm.PAGE_SIZE | (entry == PRESENT ? USER_PAGE : 0);
    }

    private long users(int va, long entry) {
        return Stream.of(entries).filter(process -> process[va] == entry).count();
    }
}
