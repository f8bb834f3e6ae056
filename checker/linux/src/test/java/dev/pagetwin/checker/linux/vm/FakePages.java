package dev.pagetwin.checker.linux.vm;

import dev.pagetwin.checker.linux.observe.PageState;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Memory;
import java.util.Arrays;
import java.util.stream.LongStream;

/** The pagemap of a {@link FakeVm}: a page is absent, present or in swap. */
final class FakePages {
    private static final long PRESENT = 1L << 63;
    private static final long SWAPPED = 1L << 62;
    private static final long VALID_PAGE = 3;
    private static final long CONTIGUOUS = 1L << 52;
    private static final long THP = 1L << 22;
    private static final int BLOCK_ORDER = 4;
    private static final int BLOCK_PAGES = 1 << BLOCK_ORDER;

    private final long[][] entries;
    private long descriptor;
    private long flags;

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
            case FORK -> entries[call.get(Arg.CHILD)] = own.clone();
            default -> {}
        }
    }

    void strike(FakeBug.Effect effect) {
        switch (effect) {
            case SMALL_FOLIOS, LARGE_FOLIOS, CONTPTE -> {
                descriptor = VALID_PAGE | (effect == FakeBug.Effect.CONTPTE ? CONTIGUOUS : 0);
                flags = effect == FakeBug.Effect.SMALL_FOLIOS ? 0 : THP;
            }
            default -> {}
        }
    }

    long[] descriptors(int pages) {
        long[] descriptors = new long[pages];
        for (int page = 0; descriptor != 0 && page < Math.min(pages, BLOCK_PAGES); page++) {
            descriptors[page] = descriptor | (long) page * FakeVm.PAGE_SIZE;
        }
        return descriptors;
    }

    /** The words of {@code struct page_state} for each page that a call observes. */
    long[] observed(Call call) {
        return PageState.reported(call).stream()
                .flatMapToLong(
                        va -> LongStream.of(entries[call.mm()][va], flags, 0, 0, 0, flags == THP ? BLOCK_ORDER : 0))
                .toArray();
    }
}
