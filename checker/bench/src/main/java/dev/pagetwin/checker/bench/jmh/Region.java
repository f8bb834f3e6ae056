package dev.pagetwin.checker.bench.jmh;

import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.path.Paths;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.LongSupplier;

/** Benchmark fixture: a process with 512 pages mapped by large folios, and mm operations over the whole range. */
final class Region {
    static final int PAGES = 512;

    private static final int CONT = 16;
    private static final int VAS = 2048;
    private static final int GRANULES = 256;
    private static final int MOVED = 1024;

    private final Kernel kernel;
    private final Snapshot mapped;

    /**
     * @param tables off, on or per-page
     * @param order the order of each folio
     */
    Region(String tables, int order) {
        Geometry geometry = new Geometry(2, VAS, 2 * PAGES, 1, GRANULES, 0, order, 1, CONT);
        kernel = new Kernel(
                geometry, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSwapTags(), paths(tables));
        check(kernel.mmap.mmap(0, Ids.vpn(0), PAGES, Prot.RW, /* mte= */ true));
        for (int i = 0; i < PAGES; i += 1 << order) {
            check(kernel.large.fault(0, Ids.vpn(i), order, Ids.pfn(i)));
        }
        mapped = kernel.snapshot();
    }

    private static Paths paths(String tables) {
        return switch (tables) {
            case "off" -> Paths.REFERENCE.with(PageTables.class, k -> new PageTables(k.geometry));
            case "on" -> ContpteDesign.MERGED.paths();
            case "per-page" -> ContpteDesign.PER_PAGE.paths();
            default -> throw new IllegalArgumentException(tables);
        };
    }

    private static void check(long outcome) {
        if (outcome != ResultCode.OK) {
            throw new IllegalStateException("refused or failed");
        }
    }

    /** Restores the initial mappings. */
    void restore() {
        kernel.restore(mapped);
    }

    /** Starts a system call and runs its PTE batches. */
    private int run(long call, LongSupplier batch) {
        check(call);
        int batches = 0;
        while (batch.getAsLong() == ResultCode.OK) {
            batches++;
        }
        return batches;
    }

    /** Runs the named operation on all pages. Returns the number of PTE batches. */
    int run(String operation) {
        return switch (operation) {
            case "fork" -> run(kernel.fork.fork(0, 1), () -> kernel.batch.fork(0));
            case "munmap" -> run(kernel.munmap.munmap(0, Ids.vpn(0), PAGES), () -> kernel.batch.zap(0));
            case "mremap" ->
                run(kernel.mremap.mremap(0, Ids.vpn(0), PAGES, PAGES, Ids.vpn(MOVED)), () -> kernel.batch.move(0));
            case "mremap-by-one" ->
                run(kernel.mremap.mremap(0, Ids.vpn(0), PAGES, PAGES, Ids.vpn(MOVED + 1)), () -> kernel.batch.move(0));
            case "mprotect" ->
                run(
                        kernel.mprotect.mprotect(0, Ids.vpn(0), PAGES, Prot.RO, /* mte= */ true),
                        () -> kernel.batch.protect(0));
            default -> throw new IllegalArgumentException(operation);
        };
    }

    /** Counts the operation's PTE writes and TLB flushes. */
    Counts counts(String operation) {
        Counts counts = new Counts();
        restore();
        kernel.setListener(counts);
        counts.batches = run(operation);
        kernel.setListener(null);
        return counts;
    }

    /** Counts of batches, PTE writes and TLB range flushes. */
    static final class Counts implements HardwareListener {
        int batches;
        int writes;
        int flushes;

        @Override
        public void allocated(@PfnNo int pfn) {}

        @Override
        public void tagsWritten(@PfnNo int pfn) {}

        @Override
        public void flagSet(@PfnNo int pfn) {}

        @Override
        public void pteWritten(int mm, @VpnNo int va, long was, long now) {
            writes++;
        }

        @Override
        public void flushed(int mm, @VpnNo int first, @VpnNo int last, boolean devices) {
            flushes++;
        }
    }
}
