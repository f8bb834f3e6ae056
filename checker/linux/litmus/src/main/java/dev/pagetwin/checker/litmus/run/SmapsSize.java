package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.swap.Willneed;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The sizes of {@code smaps} that say what is in memory. A test gets the change that a call makes to one. */
enum SmapsSize {
    RSS("smaps.Rss"),
    ANONYMOUS("smaps.Anonymous"),
    ANON_HUGE_PAGES("smaps.AnonHugePages"),
    SWAP("smaps.Swap");

    private static final int KB_PER_PAGE = 4;

    private final String fact;

    SmapsSize(String fact) {
        this.fact = fact;
    }

    static @Nullable SmapsSize named(String fact) {
        for (SmapsSize size : values()) {
            if (size.fact.equals(fact)) {
                return size;
            }
        }
        return null;
    }

    /** The size of a process, in kB. */
    int kilobytesOf(Machine m, MmId mm) {
        return switch (this) {
            case RSS -> kilobytes(m, mm, va -> m.mm(mm).present(va) != null);
            case ANONYMOUS -> kilobytes(m, mm, va -> m.mm(mm).present(va) != null && m.offset(mm, va) == null);
            case ANON_HUGE_PAGES -> kilobytes(m, mm, va -> m.mm(mm).pmdMapped(va));
            case SWAP -> kilobytes(m, mm, va -> m.mm(mm).mapped(va) == null && Willneed.slotAt(m, mm, va) != null);
        };
    }

    private static int kilobytes(Machine m, MmId mm, Predicate<Va> counts) {
        if (!m.alive(mm)) {
            return 0;
        }
        long pages = m.mm(mm).vmas().keys().stream().filter(counts).count();
        return KB_PER_PAGE * (int) pages;
    }
}
