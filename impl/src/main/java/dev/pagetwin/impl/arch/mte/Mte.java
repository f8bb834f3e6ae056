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
 * arm64's tag handling for resident pages. Tags are zeroed on allocation for a {@code VM_MTE} VMA or before the first
 * tagged PTE, and copied with the page. {@code PG_mte_tagged} is set after the tags are written. Freeing a page clears
 * the flag but not the tags. Subclasses handle swap.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public abstract class Mte implements ArchHooks {
    private @MonotonicNonNull ArchEnv env;

    @Override
    public final void attach(ArchEnv value) {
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
    @Guarantee.By({Guarantee.PREPARE_INITS_TAGS, Guarantee.READ_ONLY_RESTORES})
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

    @Override
    @Guarantee.By({Guarantee.PREPARE_INITS_TAGS, Guarantee.READ_ONLY_RESTORES})
    public void clearTags(@PfnNo int pfn) {
        if (env().tryTagLock(pfn)) {
            env().zeroTags(pfn);
        }
    }

    /**
     * {@code mte_sync_tags}: zeroes an untagged page's tags, unless {@link #clearTags} already did, and sets
     * {@code PG_mte_tagged}.
     */
    @Guarantee.By({Guarantee.SET_INITS_TAGS, Guarantee.PREPARE_INITS_TAGS, Guarantee.READ_ONLY_RESTORES})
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

    /** Copies the tags, then sets {@code PG_mte_tagged}. A migration retry overwrites the tags of the earlier copy. */
    protected void copyTags(@PfnNo int to, @PfnNo int from) {
        env().tryTagLock(to);
        env().copyTags(to, from);
        env().setTagged(to);
    }
}
