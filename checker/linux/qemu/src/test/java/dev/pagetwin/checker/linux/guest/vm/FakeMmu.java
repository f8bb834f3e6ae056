package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.vm.MmuEventDecoder.Event;
import java.util.ArrayList;
import java.util.List;

/** The plugin's events for a {@link FakeBug} in a page table. All are about one PTE, on one CPU. */
final class FakeMmu {
    private static final long DIRTY = 0x0048000043201f43L;
    private static final long CLEAN = DIRTY | 1 << 7;
    private static final long READ_ONLY = CLEAN & ~(1L << 51);
    private static final long YOUNG = 1 << 10;
    private static final long CONT = 1L << 52;
    private static final long DSB_ISH = 0xd5033b9fL;
    private static final long TLBI_VMALLE1IS = 0xd508831fL;

    private final List<long[]> events = new ArrayList<>();
    private final long bbmLevel;

    private FakeMmu(int bbmLevel) {
        this.bbmLevel = bbmLevel;
    }

    /** The words of each {@code struct event}; none for another kind of bug. */
    static List<long[]> events(FakeBug bug) {
        FakeMmu mmu = new FakeMmu(bug.amount());
        switch (bug.effect()) {
            case NO_FLUSH -> mmu.store(DIRTY, 0);
            case PLAIN_STORE -> mmu.store(CLEAN, CLEAN & ~YOUNG);
            case UNFLUSHED_UPGRADE -> mmu.store(READ_ONLY | CONT, 0).store(0, DIRTY | CONT);
            case UNFLUSHED_DOWNGRADE -> mmu.store(DIRTY | CONT, 0).store(0, READ_ONLY | CONT);
            case FOLD_IN_PLACE -> mmu.store(DIRTY, DIRTY | CONT).flush();
            default -> {
                return List.of();
            }
        }
        return mmu.add(Event.RETURN, 0, 0, 0).events;
    }

    private FakeMmu store(long was, long now) {
        return add(Event.STORE, was, now, FakeVm.TEXT + 8);
    }

    private void flush() {
        add(Event.DSB, DSB_ISH, 0, 0).add(Event.TLBI, TLBI_VMALLE1IS, 0, 0).add(Event.DSB, DSB_ISH, 0, 0);
    }

    private FakeMmu add(Event type, long was, long now, long pc) {
        long header = 12L << 48 | bbmLevel << 40 | 1 << 24 | 12 << 8 | type.ordinal();
        events.add(new long[] {header, 4, 1, 0x7000, was, now, pc, 0, 0, 0, 0, 0});
        return this;
    }
}
