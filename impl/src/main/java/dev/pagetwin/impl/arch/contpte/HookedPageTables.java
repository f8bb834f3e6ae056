package dev.pagetwin.impl.arch.contpte;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Objects;

/**
 * Page tables that run a user's contpte design. Each PTE accessor calls the design's hook in {@link PageTableHooks},
 * and after a write flushes the TLB as core mm would. The hardware's PTE updates and the check for malformed contpte
 * blocks are inherited unchanged.
 */
public final class HookedPageTables extends ContpteUnderTest {
    private final PageTableHooks design;
    private final Frames frames;

    /** The caller must then pass the result of {@link #newEnv} to the design's {@link PageTableHooks#attach}. */
    public HookedPageTables(Geometry geometry, Frames frames, ArchHooks arch, PageTableHooks design) {
        super(geometry, frames, arch);
        this.design = design;
        this.frames = frames;
    }

    public PageTableEnv newEnv() {
        return new Env();
    }

    @Override
    public long get(int mm, @VpnNo int va) {
        return PteCodec.canonical(design.get(mm, va));
    }

    @Override
    public long getLockless(int mm, @VpnNo int va) {
        return design.getLockless(mm, va);
    }

    @Override
    public long getAndClear(int mm, @VpnNo int va) {
        // The design's getAndClear() takes only present PTEs. Any other entry is simply overwritten.
        long pte = words()[at(mm, va)];
        if (PteCodec.isMapped(pte)) {
            pte = design.getAndClear(mm, va);
            requireCleared("getAndClear", mm, va, /* count= */ 1);
        } else {
            design.set(mm, va, PteCodec.NONE);
        }
        reportFlush(mm, va, 1);
        return PteCodec.canonical(pte);
    }

    @Override
    public void set(int mm, @VpnNo int va, long pte) {
        // The design's set() must not overwrite a present PTE, so clear that first.
        if (PteCodec.isMapped(words()[at(mm, va)])) {
            getAndClear(mm, va);
        }
        design.set(mm, va, pte);
        reportFlush(mm, va, 1);
    }

    @Override
    public void setAll(int mm, @VpnNo int va, long pte, int count) {
        design.setAll(mm, va, pte, count);
        reportFlush(mm, va, count);
    }

    @Override
    public long getAndClearAll(int mm, @VpnNo int va, int count) {
        long pte = design.getAndClearAll(mm, va, count);
        requireCleared("getAndClearAll", mm, va, count);
        reportFlush(mm, va, count);
        return PteCodec.canonical(pte);
    }

    // The checker compares the PTEs with the specification's. A manager would zap the same one for ever.
    private void requireCleared(String hook, int mm, int va, int count) {
        for (int i = va; i < va + count && frames.freeListener() != null; i++) {
            if (words()[at(mm, i)] != PteCodec.NONE) {
                throw new IllegalStateException("the design's " + hook + " leaves the PTE of page " + i);
            }
        }
    }

    @Override
    public void wrprotectAll(int mm, @VpnNo int va, int count) {
        design.wrprotectAll(mm, va, count);
        reportFlush(mm, va, count);
    }

    @Override
    public void setAccessFlags(int mm, @VpnNo int va, long pte) {
        design.setAccessFlags(mm, va, pte);
        reportFlush(mm, va, 1);
    }

    @Override
    public void clearFlushYoungAll(int mm, @VpnNo int va, int count) {
        clearYoungAndCheckAnswer(mm, va, count, () -> design.clearYoungAll(mm, va, count));
        reportFlush(mm, va, count);
    }

    @Override
    public void clearYoungDirtyAll(int mm, @VpnNo int va, int count, int flags) {
        boolean isHandledByDesign = design.clearYoungDirtyAll(mm, va, count, /* clean= */ hasFlag(flags, DIRTY));
        if (isHandledByDesign) {
            reportFlush(mm, va, count);
        } else {
            super.clearYoungDirtyAll(mm, va, count, flags);
        }
    }

    @Override
    public long modifyProtStart(int mm, @VpnNo int va, int count) {
        long pte = design.modifyProtStart(mm, va, count);
        reportFlush(mm, va, count);
        return PteCodec.canonical(pte);
    }

    @Override
    public void modifyProtCommit(int mm, @VpnNo int va, long oldPte, long newPte, int count) {
        design.modifyProtCommit(mm, va, oldPte, newPte, count);
        reportFlush(mm, va, count);
    }

    private final class Env implements PageTableEnv {
        @Override
        public int contPtes() {
            return ptesPerContBlock();
        }

        @Override
        public long read(int mm, int va) {
            return va >= 0 && va < vas() ? readRaw(mm, va) : PteCodec.NONE;
        }

        /** @throws IndexOutOfBoundsException if {@code va} is outside the address space */
        @Override
        public void write(int mm, int va, long pte) {
            HookedPageTables.this.write(mm, Objects.checkIndex(va, vas()), pte);
        }

        /** @throws IndexOutOfBoundsException if {@code va} is outside the address space */
        @Override
        public long exchange(int mm, int va, long pte) {
            return HookedPageTables.this.exchange(mm, Objects.checkIndex(va, vas()), pte);
        }

        /** @throws IndexOutOfBoundsException if {@code va} is outside the address space */
        @Override
        public long compareAndExchange(int mm, int va, long expected, long pte) {
            return HookedPageTables.this.compareAndExchange(mm, Objects.checkIndex(va, vas()), expected, pte);
        }

        @Override
        public int bbmLevel() {
            return cpu().bbmLevel();
        }

        @Override
        public boolean managesDirty() {
            return cpu().managesDirty();
        }

        @Override
        public void flushLocal(int mm, int va, int count) {
            reportLocalFlush(mm, va, Math.min(count, vas() - va));
        }

        @Override
        public void flush(int mm, int va, int count) {
            reportFlush(mm, va, Math.min(count, vas() - va));
        }

        @Override
        public @PfnNo int folioHead(@PfnNo int pfn) {
            return frames.head(pfn);
        }

        @Override
        public int folioPages(@PfnNo int pfn) {
            return frames.pages(pfn);
        }
    }
}
