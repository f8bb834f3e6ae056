package dev.pagetwin.checker.model.manager;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.BooleanSupplier;

/** A design in which every third hook that may fail does, while memory is short. */
final class FailingStore extends MteSwapTags {
    private BooleanSupplier isMemoryShort = () -> false;
    private int calls;

    void failWhile(BooleanSupplier condition) {
        isMemoryShort = condition;
    }

    private boolean succeeds() {
        return !isMemoryShort.getAsBoolean() || ++calls % 3 != 0;
    }

    @Override
    public boolean prepareToSwap(@PfnNo int pfn, @SlotNo int slot) {
        return succeeds() && super.prepareToSwap(pfn, slot);
    }

    @Override
    public boolean unmapOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn, @SlotNo int slot) {
        return succeeds();
    }

    @Override
    public boolean shmemWritepage(int offset, @SlotNo int slot, @PfnNo int pfn) {
        return succeeds();
    }

    @Override
    public boolean migrateOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn) {
        return succeeds();
    }
}
