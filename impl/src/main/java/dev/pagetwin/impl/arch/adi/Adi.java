package dev.pagetwin.impl.arch.adi;

import dev.pagetwin.impl.Holdings;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/**
 * The kernel's handling of memory tags for SPARC's Application Data Integrity (ADI), as merged in 2018.
 *
 * <p>When reclaim unmaps an ADI-enabled PTE, the page's tags are saved in the {@link TagStore} of the address space,
 * keyed by address. {@code do_swap_page} restores them after installing the PTE. Migration saves tags too, but never
 * restores them. Moving, copying or zapping a swap entry does not update the store. These are Linux's bugs, modelled on
 * purpose. For example, reclaim unmaps the page at address 2, which saves its tags under that address. mremap then
 * moves the swap entry to address 6. A fault there finds no saved tags, so the tags are lost, and the saved copy leaks.
 *
 * <p>SPARC has no equivalent of {@code PG_mte_tagged}, but the model still uses the flag, to mark the tags that user
 * space may rely on. The flag is set when a page is zeroed, or gets the tags of a page with the flag. It is also set
 * when a PTE allows tag access, even if the tags were never initialised.
 */
public class Adi implements ArchHooks, Holdings {
    private static final int DESCRIPTORS = 2;
    private static final int PAGES_PER_DESCRIPTOR = 2;

    private @MonotonicNonNull ArchEnv env;
    private TagStore[] stores = new TagStore[0];

    @Override
    public void attach(ArchEnv kernel) {
        env = kernel;
        stores = new TagStore[kernel.geometry().mms()];
        for (int mm = 0; mm < stores.length; mm++) {
            stores[mm] = newStore();
        }
    }

    /** Linux has 256 descriptors that cover 8 MiB each. The model has two that cover two pages each. */
    private TagStore newStore() {
        return new TagStore(
                descriptors(), pagesPerDescriptor(), env().geometry().tagBytes());
    }

    protected int descriptors() {
        return DESCRIPTORS;
    }

    protected int pagesPerDescriptor() {
        return PAGES_PER_DESCRIPTOR;
    }

    /** @throws IllegalStateException if called before {@link #attach} */
    protected final ArchEnv env() {
        if (env == null) {
            throw new IllegalStateException("not attached to a kernel yet");
        }
        return env;
    }

    final TagStore store(int mm) {
        return stores[mm];
    }

    // ---- pages in memory

    /** True: every page that is zeroed also gets zero tags, even outside ADI-enabled VMAs. */
    @Override
    public boolean scrubs() {
        return true;
    }

    @Override
    public void prepNewPage(@PfnNo int pfn, boolean zero, boolean zeroTags) {
        if (zero) {
            env().tryTagLock(pfn);
            env().zeroTags(pfn);
            env().setTagged(pfn);
        }
    }

    @Override
    public void freePagesPrepare(@PfnNo int pfn) {
        env().clearTagFlags(pfn);
    }

    @Override
    public void copyHighpage(@PfnNo int to, @PfnNo int from) {
        env().copyTags(to, from);
        if (env().tagged(from)) {
            markTagsValid(to);
        }
    }

    /** Copies tags only for an ADI-enabled VMA, assuming that no other VMA needs them. */
    @Override
    public void copyUserHighpage(@PfnNo int to, @PfnNo int from, boolean tagged) {
        if (tagged) {
            copyHighpage(to, from);
        }
    }

    @Override
    public void setPte(int mm, @VpnNo int va, long newPte) {
        // Once user space can read the tags, they count as valid, whatever they are.
        if (PteCodec.exposesTags(newPte)) {
            markTagsValid(PteCodec.pfn(newPte));
        }
    }

    /**
     * Marks the page's tags as valid, without writing them. Takes {@code PG_mte_lock} first, as arm64 does, and then
     * sets {@code PG_mte_tagged}.
     */
    protected final void markTagsValid(@PfnNo int pfn) {
        if (!env().tagged(pfn)) {
            env().tryTagLock(pfn);
            env().setTagged(pfn);
        }
    }

    // ---- saving and restoring tags

    @Override
    public boolean savesAtUnmap() {
        return true;
    }

    @Override
    public boolean savesForPte(long oldPte, @PfnNo int pfn) {
        return PteCodec.isTagged(oldPte);
    }

    // The next four hooks are for tags that are saved by swap slot. ADI saves by address, so they do nothing.

    @Override
    public boolean prepareToSwap(@PfnNo int pfn, @SlotNo int slot) {
        return true;
    }

    @Override
    public void swapRestore(@SlotNo int slot, @PfnNo int pfn) {}

    @Override
    public void swapInvalidatePage(@SlotNo int slot) {}

    @Override
    public void swapInvalidateArea(int type) {}

    @Override
    public boolean unmapOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn, @SlotNo int slot) {
        return !PteCodec.isTagged(oldPte) || saveTags(mm, va, pfn);
    }

    @Override
    public boolean migrateOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn) {
        return !PteCodec.isTagged(oldPte) || saveTags(mm, va, pfn);
    }

    /**
     * {@code adi_save_tags}: saves the tags, and adds a user to the address's descriptor. Returns false if no
     * descriptor or memory is available. In Linux only a save that needs a new descriptor allocates memory. In the
     * model, the checker can make the allocation fail in every save.
     */
    protected boolean saveTags(int mm, @VpnNo int va, @PfnNo int pfn) {
        TagStore store = stores[mm];
        int descriptor = store.descriptorOf(va);
        if (!env().allocTagBuffer()) {
            return false;
        }
        if (descriptor == TagStore.NO_DESCRIPTOR) {
            if (!store.hasFree()) {
                return false;
            }
            @VpnNo int lastVa = Ids.vpn(env().geometry().vas() - 1);
            descriptor = store.assignFreeDescriptor(va, lastVa);
        }
        byte[] packed = new byte[env().geometry().tagBytes()];
        env().readTags(pfn, packed);
        store.put(descriptor, va, packed);
        store.addUser(descriptor);
        return true;
    }

    @Override
    public void doSwapPage(int mm, @VpnNo int va, long newPte, @SlotNo int slot, @PfnNo int pfn) {
        if (PteCodec.isTagged(newPte)) {
            restoreTags(mm, va, pfn);
        }
    }

    /** {@code adi_restore_tags}: restores whatever the descriptor holds for the address, and drops one of its users. */
    protected void restoreTags(int mm, @VpnNo int va, @PfnNo int pfn) {
        TagStore store = stores[mm];
        int descriptor = store.descriptorOf(va);
        if (descriptor != TagStore.NO_DESCRIPTOR) {
            env().writeTags(pfn, store.get(descriptor, va));
            store.put(descriptor, va, new byte[env().geometry().tagBytes()]);
            store.dropUser(descriptor);
        }
    }

    @Override
    public void initNewContext(int mm) {
        stores[mm] = newStore();
    }

    @Override
    public void destroyContext(int mm) {
        stores[mm] = newStore();
    }

    // ---- checker queries

    @Override
    public boolean expectedTags(int mm, @VpnNo int va, @SlotNo int slot, byte[] tagsOut) {
        if (mm < 0) {
            // No address space has a swap entry for the slot, so there is no address to look up.
            return false;
        }
        int descriptor = stores[mm].descriptorOf(va);
        if (descriptor == TagStore.NO_DESCRIPTOR) {
            return false;
        }
        NibbleTags.unpack(stores[mm].get(descriptor, va), tagsOut);
        return true;
    }

    /**
     * Reports each descriptor that has more users than there are swap and migration entries in its range. Nothing will
     * ever drop the extra users, so the descriptor has leaked.
     */
    @Override
    public void leakedTags(Consumer<String> report) {
        for (int mm = 0; mm < stores.length; mm++) {
            for (int descriptor = 0; descriptor < stores[mm].descriptors(); descriptor++) {
                int entries = countSwapAndMigrationEntries(mm, descriptor);
                int users = stores[mm].users(descriptor);
                if (users > entries) {
                    report.accept("descriptor " + descriptor + " of mm " + mm + ": " + users + " users for " + entries
                            + " swap or migration entries");
                }
            }
        }
    }

    @Override
    public void listHoldings(BiConsumer<String, String> out) {
        for (int mm = 0; mm < stores.length; mm++) {
            TagStore store = stores[mm];
            for (int descriptor = 0; descriptor < store.descriptors(); descriptor++) {
                if (store.users(descriptor) > 0) {
                    String last = store.end(descriptor) == store.start(descriptor) ? "" : "-v" + store.end(descriptor);
                    out.accept(
                            "descriptor " + descriptor + " of mm " + mm,
                            "for v" + store.start(descriptor) + last + ", user count " + store.users(descriptor));
                }
            }
        }
    }

    private int countSwapAndMigrationEntries(int mm, int descriptor) {
        int entries = 0;
        for (int va = stores[mm].start(descriptor); va <= stores[mm].end(descriptor); va++) {
            long pte = env().pte(mm, Ids.vpn(va));
            if (pte != PteCodec.NONE && !PteCodec.isMapped(pte)) {
                entries++;
            }
        }
        return entries;
    }

    // ---- snapshots, with which the checker returns to an earlier state

    @Override
    public boolean canSave() {
        return true;
    }

    @Override
    public long[] save() {
        int longsPerStore = stores[0].snapshotLongs();
        long[] saved = new long[stores.length * longsPerStore];
        for (int mm = 0; mm < stores.length; mm++) {
            stores[mm].save(saved, mm * longsPerStore);
        }
        return saved;
    }

    @Override
    public void load(long[] saved) {
        int longsPerStore = stores[0].snapshotLongs();
        for (int mm = 0; mm < stores.length; mm++) {
            stores[mm].load(saved, mm * longsPerStore);
        }
    }
}
