package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/**
 * The hooks with which arm64 handles the memory tags (MTE) of pages in RAM. Subclasses add the hooks for swap.
 *
 * <p>A page's tags are zeroed when it is allocated zeroed for a {@code VM_MTE} VMA, or else just before a PTE first
 * allows access to them. Copying a tagged page copies its tags. To initialise the tags, a task takes
 * {@code PG_mte_lock}, writes the tags, and sets {@code PG_mte_tagged}. Freeing a page clears both flags, but not the
 * tags.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public abstract class Mte implements ArchHooks {
    private @MonotonicNonNull ArchEnv env;

    /** @throws IllegalStateException if this instance already serves another kernel */
    @Override
    public final void attach(ArchEnv value) {
        if (env != null && env != value) {
            throw new IllegalStateException(
                    "each kernel needs its own instance of " + getClass().getName());
        }
        env = value;
    }

    /**
     * The kernel services passed to {@link #attach}.
     *
     * @throws IllegalStateException if called before {@link #attach}
     */
    protected final ArchEnv env() {
        if (env == null) {
            throw new IllegalStateException("not attached to a kernel yet");
        }
        return env;
    }

    @Override
    public void prepNewPage(@PfnNo int pfn, boolean zero, boolean zeroTags) {
        if (zeroTags) {
            initTags(pfn);
        }
    }

    @Override
    @Guarantee.By(Guarantee.FREE_CLEARS_FLAGS)
    public void freePagesPrepare(@PfnNo int pfn) {
        env().clearTagFlags(pfn);
    }

    @Override
    @Guarantee.By(Guarantee.SET_INITS_TAGS)
    public void setPte(int mm, @VpnNo int va, long newPte) {
        if (PteCodec.exposesTags(newPte)) {
            initTags(PteCodec.pfn(newPte));
        }
    }

    /** Zeroes the tags, unless {@code PG_mte_lock} is already taken. The caller sets {@code PG_mte_tagged} later. */
    @Override
    public void clearTags(@PfnNo int pfn) {
        if (env().tryTagLock(pfn)) {
            env().zeroTags(pfn);
        }
    }

    /**
     * {@code mte_sync_tags}: gives an untagged page zero tags, and sets {@code PG_mte_tagged}. If core mm has called
     * {@link #clearTags} for the page before, the tags are not zeroed again.
     */
    @Guarantee.By(Guarantee.SET_INITS_TAGS)
    protected void initTags(@PfnNo int pfn) {
        if (!env().tagged(pfn)) {
            clearTags(pfn);
            env().setTagged(pfn);
        }
    }

    @Override
    public void copyHighpage(@PfnNo int to, @PfnNo int from) {
        if (env().tagged(from)) {
            copyTags(to, from);
        }
    }

    /** Copies the tags, then sets {@code PG_mte_tagged}. */
    protected void copyTags(@PfnNo int to, @PfnNo int from) {
        // Copy even if the lock is taken: a migration that retries must overwrite the tags of its earlier copy.
        env().tryTagLock(to);
        env().copyTags(to, from);
        env().setTagged(to);
    }
}
