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
 * Runs SPARC's {@code adi_64.c} as the arch hooks, through the wrappers in {@code src/main/c/adi/exports.c}. Each mm
 * has a page of descriptors, each of which assigns a tag buffer to a range of virtual addresses.
 */
final class AdiInC extends Adi {
    private static final int DESCRIPTOR_BYTES = 16;

    /** {@link #readDescriptor} passes its ordinal to the C code, so the order matters. */
    private enum DescriptorField {
        /** How many pages have tags saved in the descriptor's buffer. */
        USERS,
        FIRST_PAGE,
        LAST_PAGE
    }

    private final SourceCompiler compiler;

    /** Created on first use, when the model's size is known. */
    private @MonotonicNonNull AdiSandbox sandbox;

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
     * Returns whether the save succeeded.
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

    private void dropDescriptors(int mm) {
        sandbox().call("forget", mm);
    }

    // ---- state inspection

    /**
     * Writes one tag per byte. {@code mm} is negative if no process has a swap entry. {@code slot} is ignored, because
     * ADI saves tags by process and address.
     *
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
     * Only swap and migration entries need saved tags, so a descriptor with more users than those has leaked.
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

    @Override
    protected int descriptors() {
        return AdiBlockTags.pageBytes(env().geometry().granules()) / DESCRIPTOR_BYTES;
    }

    // ---- snapshots of the C code's state, with which a search returns to an earlier state

    /** A snapshot of the whole C state, unrelated to {@link #saveTags}. */
    @Override
    public long[] save() {
        return sandbox().snapshot();
    }

    @Override
    public void load(long[] saved) {
        sandbox().load(saved);
    }
}
