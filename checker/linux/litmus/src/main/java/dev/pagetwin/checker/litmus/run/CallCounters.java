package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.ReclaimPlans;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.large.LargeReuse;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Willneed;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Counts what one call does on the model as Linux would: faults, COW copies, {@code /proc/vmstat} and {@code smaps}. A
 * counter is unknown where the model cannot tell Linux's value.
 */
final class CallCounters {
    static final String PAGES_WRITTEN = "vmstat.pswpout";
    static final String ZERO_FILLED_PAGES_SWAPPED = "vmstat.swpout_zero";
    private static final String PAGES_READ = "vmstat.pswpin";
    private static final String PAGES_MIGRATED = "vmstat.pgmigrate_success";
    static final String FAULTS = "faults";
    private static final String COPIES = "copies";
    private static final String PAGES_REUSED = "vmstat.pgreuse";
    private static final Set<String> COUNTERS =
            Set.of(PAGES_WRITTEN, ZERO_FILLED_PAGES_SWAPPED, PAGES_READ, PAGES_MIGRATED, FAULTS, COPIES, PAGES_REUSED);

    private final int mm;

    private final Set<String> askedNames;

    private final ReachedLimits limits;

    private final Map<String, Integer> counters = new HashMap<>();

    private final Set<String> unknownCounters = new HashSet<>();

    private boolean hasSwappedIn;

    CallCounters(int mm, Set<String> askedNames, ReachedLimits limits) {
        this.mm = mm;
        this.askedNames = askedNames;
        this.limits = limits;
    }

    void begin(Machine m) {
        addSmapsSizes(m, /* sign= */ -1);
    }

    void countFault() {
        counters.merge(FAULTS, 1, Integer::sum);
    }

    void markFaultsUnknown() {
        unknownCounters.add(FAULTS);
    }

    void count(Op op, Machine before, Machine after) {
        switch (op) {
            // If no swap entry is left, Writeback frees the slot and writes nothing.
            case Reclaim.Writeback write
            when after.slotOf(write.page()) != null -> {
                String counter =
                        ReclaimPlans.isZeroFilled(before, write.page()) ? ZERO_FILLED_PAGES_SWAPPED : PAGES_WRITTEN;
                countFolio(counter, before, write.page());
            }
            case Migrate.Move move -> countFolio(PAGES_MIGRATED, before, move.page());
            case SwapIn.Read read -> countRead(after, read.page());
            case LargeSwapIn.Read read -> countRead(after, read.page());
            case Readahead read -> countRead(after, read.page());
            case Willneed read -> countRead(after, read.page());
            case Cow.Map _ -> counters.merge(COPIES, 1, Integer::sum);
            case Cow.Reuse _, LargeReuse _ -> {
                counters.merge(PAGES_REUSED, 1, Integer::sum);
                if (hasSwappedIn) {
                    // Linux 6.12 may make the page exclusive in the swap fault itself, and then counts no reuse.
                    unknownCounters.add(PAGES_REUSED);
                }
            }
            case SwapIn.Lookup _ -> hasSwappedIn = true;
            case Storage.Map _ ->
                // The model cannot tell how many faults Linux takes for a page without tag storage.
                unknownCounters.add(FAULTS);
            default -> {}
        }
    }

    /** A zero-filled folio needs no I/O. {@code folio} is null if its allocation has failed. */
    private void countRead(Machine m, @Nullable Pfn folio) {
        if (folio != null && !ReclaimPlans.isZeroFilled(m, folio)) {
            countFolio(PAGES_READ, m, folio);
        }
    }

    private void countFolio(String counter, Machine m, Pfn folio) {
        counters.merge(counter, m.pagesOf(folio).size(), Integer::sum);
    }

    /** Limits apply here and not in {@link #valueOf}, so that one met in a later call does not affect this call. */
    void end(Machine m) {
        addSmapsSizes(m, /* sign= */ 1);
        for (String name : askedNames) {
            if (isCounted(name)) {
                markUnknownIfModelDiffers(name);
            }
        }
    }

    private void markUnknownIfModelDiffers(String counter) {
        // A counter belongs to the call and not to a page, so it is never "in swap".
        String reported = limits.valueOrUnknown(counter, valueOf(counter), /* isInSwap= */ false);
        if (reported.equals(RunOutcome.UNKNOWN)) {
            unknownCounters.add(counter);
        }
    }

    /** Each size is subtracted at the call's start and added at its end, so its counter holds the change. */
    private void addSmapsSizes(Machine m, int sign) {
        for (String name : askedNames) {
            SmapsSize size = SmapsSize.named(name);
            if (size != null) {
                counters.merge(name, sign * size.kilobytesOf(m, MmId.of(mm)), Integer::sum);
            }
        }
    }

    private static boolean isCounted(String name) {
        return COUNTERS.contains(name) || SmapsSize.named(name) != null;
    }

    boolean hasCounted(String counter) {
        return counters.containsKey(counter);
    }

    String valueOf(String name) {
        return isCounted(name) && !unknownCounters.contains(name)
                ? counters.getOrDefault(name, 0).toString()
                : RunOutcome.UNKNOWN;
    }

    /** The sizes of {@code smaps} that say what is in memory. A test gets the change that a call makes to one. */
    private enum SmapsSize {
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
}
