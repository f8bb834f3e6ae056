package dev.pagetwin.impl.arch.adi;

import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * {@link Adi} with the fixes that kernel reviewers asked for:
 *
 * <ul>
 *   <li>Every path restores the tags before a present PTE replaces a swap entry.
 *   <li>Saved tags are moved, copied and freed together with their swap entry.
 *   <li>A descriptor covers only one page. So if an address has a descriptor, tags were really saved for that
 *       address, and not just for a neighbour.
 *   <li>The tags of shmem pages are saved too, by file offset.
 * </ul>
 */
public class AdiRepaired extends Adi {
    private FileStore file = new FileStore(/* offsets= */ 0, /* tagBytes= */ 0);

    /** One descriptor per virtual page, so that unmap never runs out of descriptors. */
    @Override
    protected int descriptors() {
        return env().geometry().vas();
    }

    @Override
    protected int pagesPerDescriptor() {
        return 1;
    }

    /** Saves tags even if this PTE is not ADI-enabled, since another mapping may be. */
    @Override
    public boolean unmapOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn, @SlotNo int slot) {
        return saveTags(mm, va, pfn);
    }

    /** Saves nothing: migration copies the tags before they can be read. */
    @Override
    public boolean migrateOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn) {
        return true;
    }

    /** Copies the tags even if this VMA is not ADI-enabled. */
    @Override
    public void copyUserHighpage(@PfnNo int to, @PfnNo int from, boolean tagged) {
        copyHighpage(to, from);
    }

    /** Does nothing, because {@link #restoreOne} has restored the tags before the PTE was installed. */
    @Override
    public void doSwapPage(int mm, @VpnNo int va, long newPte, @SlotNo int slot, @PfnNo int pfn) {}

    /**
     * Restores the saved tags and frees them. A page that never left memory, or that another process has swapped in,
     * has tags already, which may be newer. In that case the saved tags are only freed.
     */
    @Override
    public void restoreOne(int mm, @VpnNo int va, long newPte, @SlotNo int slot, @PfnNo int pfn) {
        if (env().tagged(pfn)) {
            freeSavedTags(mm, va);
        } else {
            env().tryTagLock(pfn);
            restoreTags(mm, va, pfn);
            env().setTagged(pfn);
        }
    }

    private void freeSavedTags(int mm, @VpnNo int va) {
        int descriptor = store(mm).descriptorOf(va);
        if (descriptor != TagStore.NO_DESCRIPTOR) {
            store(mm).dropUser(descriptor);
        }
    }

    @Override
    public void remapOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn) {
        freeSavedTags(mm, va);
    }

    @Override
    public void zapPte(int mm, @VpnNo int va, long oldPte) {
        if (PteCodec.isSwap(oldPte)) {
            freeSavedTags(mm, va);
        }
    }

    @Override
    public void movePte(int mm, @VpnNo int from, @VpnNo int to, long pte) {
        if (PteCodec.isSwap(pte)) {
            copySavedTags(mm, from, mm, to);
            freeSavedTags(mm, from);
        }
    }

    @Override
    public void copyPte(int mm, int child, @VpnNo int va, long pte) {
        if (PteCodec.isSwap(pte)) {
            copySavedTags(mm, va, child, va);
        }
    }

    private void copySavedTags(int mm, @VpnNo int from, int toMm, @VpnNo int to) {
        int descriptor = store(mm).descriptorOf(from);
        if (descriptor != TagStore.NO_DESCRIPTOR) {
            int copy = store(toMm).assignFreeDescriptor(to, /* lastVa= */ to);
            store(toMm).put(copy, to, store(mm).get(descriptor, from));
            store(toMm).addUser(copy);
        }
    }

    // ---- shared memory

    /** The tags of shmem pages are kept by file offset, because shmem swap entries belong to no address space. */
    @Override
    public void attach(ArchEnv value) {
        super.attach(value);
        file = new FileStore(value.geometry().offsets(), value.geometry().tagBytes());
    }

    @Override
    public boolean shmemWritepage(int offset, @SlotNo int slot, @PfnNo int pfn) {
        if (!env().allocTagBuffer()) {
            return false;
        }
        byte[] packed = new byte[env().geometry().tagBytes()];
        env().readTags(pfn, packed);
        file.put(offset, packed);
        return true;
    }

    /** Restores tags unless the page stayed in the swap cache and still has them. */
    @Override
    public void shmemSwapIn(int offset, @SlotNo int slot, @PfnNo int pfn) {
        byte[] packed = file.get(offset);
        if (packed != null && !env().tagged(pfn)) {
            env().tryTagLock(pfn);
            env().writeTags(pfn, packed);
            env().setTagged(pfn);
        }
        file.drop(offset);
    }

    @Override
    public void shmemFreeSwap(int offset, @SlotNo int slot) {
        file.drop(offset);
    }

    @Override
    public boolean expectedFileTags(int offset, @SlotNo int slot, byte[] tagsOut) {
        byte[] packed = file.get(offset);
        if (packed != null) {
            NibbleTags.unpack(packed, tagsOut);
        }
        return packed != null;
    }

    @Override
    public void leakedTags(Consumer<String> report) {
        super.leakedTags(report);
        for (int offset = 0; offset < env().geometry().offsets(); offset++) {
            if (file.get(offset) != null && !env().fileSwapped(offset)) {
                report.accept("saved tags of offset o" + offset + ", which is not in swap");
            }
        }
    }

    @Override
    public void listHoldings(BiConsumer<String, String> out) {
        super.listHoldings(out);
        for (int offset = 0; offset < env().geometry().offsets(); offset++) {
            if (file.get(offset) != null) {
                out.accept("saved tags of offset o" + offset, "present");
            }
        }
    }

    // ---- snapshots

    @Override
    public long[] save() {
        long[] stores = super.save();
        long[] saved = Arrays.copyOf(stores, stores.length + file.snapshotLongs());
        file.save(saved, stores.length);
        return saved;
    }

    @Override
    public void load(long[] saved) {
        super.load(saved);
        file.load(saved, saved.length - file.snapshotLongs());
    }
}
