package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.adi.Adi;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/**
 * Lets pagetwin's model use SPARC's own {@code adi_64.c} to save and restore the memory tags of swapped-out pages. ADI
 * (Application Data Integrity) is SPARC's memory tagging. The model calls the <em>arch hooks</em> of this class where
 * Linux would call the architecture. Each hook calls a C function, which runs as WebAssembly in an {@link AdiSandbox}.
 * Those functions, such as "save" and "restore", are short wrappers in {@code src/main/c/adi/exports.c}.
 *
 * <p>The kernel keeps the saved tags in tag buffers. Each mm has a page of descriptors, and each descriptor assigns one
 * buffer to a range of virtual addresses.
 *
 * <p>In this class, {@code mm} is the number of a process, and {@code va} is the number of a virtual page.
 */
final class AdiInC extends Adi {
    /** The size of a descriptor in the sandbox. */
    private static final int DESCRIPTOR_BYTES = 16;

    /** A field of a descriptor. {@link #readDescriptor} passes its ordinal to the C code, so the order matters. */
    private enum DescriptorField {
        /** How many pages have tags saved in the descriptor's buffer. */
        USERS,
        /** The first virtual page that the descriptor covers. */
        FIRST_PAGE,
        /** The last virtual page that the descriptor covers. */
        LAST_PAGE
    }

    private final SourceCompiler compiler;

    /** Created on first use, when the model's size is known. */
    private @MonotonicNonNull AdiSandbox sandbox;

    /** Whether leaked memory or tags fail a run. See {@link #ignoringLeaks}. */
    private boolean reportsLeaks = true;

    AdiInC(SourceCompiler compiler) {
        this.compiler = compiler;
    }

    /** Lets a run go on past a leak. Call before the first hook. */
    AdiInC ignoringLeaks() {
        reportsLeaks = false;
        return this;
    }

    private AdiSandbox sandbox() {
        AdiSandbox started = sandbox;
        if (started == null) {
            started = new AdiSandbox(compiler, env(), reportsLeaks);
            sandbox = started;
        }
        return started;
    }

    // ---- arch hooks

    /**
     * Saves the tags of a page that is being unmapped. Returns whether that succeeded.
     *
     * @throws Trap if the C code crashes or hangs
     * @throws Unsupported if the C code exhausts the sandbox's heap
     */
    @Override
    protected boolean saveTags(int mm, @VpnNo int va, @PfnNo int pfn) {
        // As in try_to_unmap_one, only a negative result means failure.
        return (int) sandbox().callAllowingAllocationFailures("save", mm, va, pfn) >= 0;
    }

    /** @throws Trap if the C code crashes or hangs */
    @Override
    protected void restoreTags(int mm, @VpnNo int va, @PfnNo int pfn) {
        sandbox().call("restore", mm, va, pfn);
    }

    /** @throws Trap if the C code crashes or hangs */
    @Override
    public void initNewContext(int mm) {
        dropDescriptors(mm);
    }

    /** @throws Trap if the C code crashes or hangs */
    @Override
    public void destroyContext(int mm) {
        dropDescriptors(mm);
    }

    /** Frees the descriptors of an mm, so that a new process starts without saved tags. */
    private void dropDescriptors(int mm) {
        sandbox().call("forget", mm);
    }

    // ---- state inspection

    /**
     * Writes the tags that are saved for a virtual page to {@code out}, one tag per byte. These are the tags that the
     * page can expect at swap-in. Returns false if no descriptor in use covers the page.
     *
     * @param mm a process that has a swap entry for the slot, or a negative number if there is none
     * @param slot the page's swap slot. It is ignored, because ADI saves tags by process and address
     * @throws Trap if the C code crashes or hangs
     */
    @Override
    public boolean expectedTags(int mm, @VpnNo int va, @SlotNo int slot, byte[] out) {
        if (mm < 0 || !isCoveredByDescriptor(mm, va)) {
            return false;
        }
        sandbox().peekSavedTags(mm, va, out);
        return true;
    }

    /** Whether a descriptor that is in use covers this virtual page. */
    private boolean isCoveredByDescriptor(int mm, int va) {
        int descriptorCount = descriptors();
        for (int i = 0; i < descriptorCount; i++) {
            if (readDescriptor(mm, i, DescriptorField.USERS) > 0
                    && readDescriptor(mm, i, DescriptorField.FIRST_PAGE) <= va
                    && va <= readDescriptor(mm, i, DescriptorField.LAST_PAGE)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Reports the descriptors that hold leaked tags. A page needs its saved tags only while its PTE is a swap or
     * migration entry. So a descriptor must not count more users than its address range has such entries.
     *
     * @throws Trap if the C code crashes or hangs
     */
    @Override
    public void leakedTags(Consumer<String> report) {
        if (!reportsLeaks) {
            return;
        }
        int descriptorCount = descriptors();
        for (int mm = 0; mm < env().geometry().mms(); mm++) {
            for (int i = 0; i < descriptorCount; i++) {
                long users = readDescriptor(mm, i, DescriptorField.USERS);
                int entries = users == 0 ? 0 : countSwapAndMigrationEntries(mm, i);
                if (users > entries) {
                    report.accept("descriptor " + i + " of mm " + mm + ": " + users + " users for " + entries
                            + " swap or migration entries");
                }
            }
        }
    }

    private int countSwapAndMigrationEntries(int mm, int descriptor) {
        int lastPageOfModel = env().geometry().vas() - 1;
        long lastPage = Math.min(readDescriptor(mm, descriptor, DescriptorField.LAST_PAGE), lastPageOfModel);
        int count = 0;
        for (int va = (int) readDescriptor(mm, descriptor, DescriptorField.FIRST_PAGE); va <= lastPage; va++) {
            long pte = env().pte(mm, Ids.vpn(va));
            if (pte != PteCodec.NONE && !PteCodec.isMapped(pte)) {
                count++;
            }
        }
        return count;
    }

    private long readDescriptor(int mm, int descriptor, DescriptorField field) {
        return sandbox().call("look", mm, descriptor, field.ordinal());
    }

    /** The number of tag storage descriptors that fit in a page. */
    @Override
    protected int descriptors() {
        return AdiBlockTags.pageBytes(env().geometry().granules()) / DESCRIPTOR_BYTES;
    }

    // ---- snapshots of the C code's state, with which a search returns to an earlier state

    /** Returns a snapshot of the whole C state. This has nothing to do with {@link #saveTags}. */
    @Override
    public long[] save() {
        return sandbox().snapshot();
    }

    @Override
    public void load(long[] saved) {
        sandbox().load(saved);
    }
}
