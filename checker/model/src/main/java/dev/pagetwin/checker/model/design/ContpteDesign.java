package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.contpte.ContpteBbml3;
import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.arch.contpte.ContpteV2;
import dev.pagetwin.impl.arch.contpte.PerPageTables;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.impl.path.vma.Zap;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;
import java.util.List;
import java.util.function.Function;

/**
 * Variants of arm64 contpte on top of current MTE. Each mainly replaces {@link PageTables}.
 *
 * @param cpus the CPU models on which the variant is tested
 */
public record ContpteDesign(String name, Paths paths, List<Cpu> cpus) implements Design {
    /** contpte as merged: transparent to core mm. */
    public static final ContpteDesign MERGED =
            withPageTables("mte-contpte", k -> new ContpteTables(k.geometry, k.frames, k.arch));

    /** contpte that folds and unfolds without a TLB flush, if the CPU supports break-before-make level 3 (BBML3). */
    public static final ContpteDesign BBML3 = new ContpteDesign(
            "contpte-bbml3",
            Paths.REFERENCE.with(PageTables.class, k -> new ContpteBbml3(k.geometry, k.frames, k.arch)),
            Cpu.ALL);

    /** Version 2 of the series. When a process exits, it clears PTEs without unfolding their block. */
    public static final ContpteDesign V2 = withPageTables(
                    "contpte-v2", k -> new ContpteV2(k.geometry, k.frames, k.arch))
            .with(Zap.class, k -> new Zap(k) {
                @Override
                protected long clear(int mm, @VpnNo int va, ZapReason reason) {
                    if (reason == ZapReason.EXIT && k.mms.tables() instanceof ContpteV2 tables) {
                        // ptep_get_and_clear_full(), with "full" set.
                        return tables.clearFull(mm, va);
                    }
                    return super.clear(mm, va, reason);
                }
            });

    /** contpte without PTE batching in core mm: correct but slow. */
    public static final ContpteDesign PER_PAGE =
            withPageTables("contpte-per-page", k -> new PerPageTables(k.geometry, k.frames, k.arch));

    private static ContpteDesign withPageTables(String name, Function<Core, PageTables> tables) {
        return new ContpteDesign(name, Paths.REFERENCE.with(PageTables.class, tables), Cpu.STRICTEST);
    }

    public <P extends Object> ContpteDesign with(Class<P> part, Function<Core, ? extends P> other) {
        return new ContpteDesign(name, paths.with(part, other), cpus);
    }

    /** This design also has the contiguous bits. */
    @Override
    public boolean addsOnlyTagsPerSlot() {
        return false;
    }

    /** If the bounds give no block size, a block is as large as the largest folio. */
    @Override
    public Kernel boot(Bounds bounds) {
        return Reference.boot(bounds.withCont(bounds.contPtes()), Reference.hooksFor(bounds.profile()), paths);
    }
}
