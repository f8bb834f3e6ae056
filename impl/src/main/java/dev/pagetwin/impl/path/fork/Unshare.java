package dev.pagetwin.impl.path.fork;

import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code do_wp_page} with {@code FAULT_FLAG_UNSHARE}: breaks COW without writing, even in a read-only VMA. The page is
 * exclusive afterwards, and its PTE still read-only.
 */
public class Unshare extends Cow {
    public Unshare(Core k) {
        super(k);
    }

    @Override
    public @Nullable Rejection guard(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginPrivateFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        long pte = k.mms.pte(mm, va);
        if (!PteCodec.isPresent(pte)) {
            return Rejection.NOT_PRESENT;
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return Rejection.PMD_MAPPED;
        }
        if (PteCodec.prot(pte) != Prot.RO) {
            return Rejection.NOT_ACCESSIBLE;
        }
        return exclusive(PteCodec.pfn(pte)) ? Rejection.EXCLUSIVE : null;
    }

    @Override
    protected void makeWritable(int mm, @VpnNo int va, long pte) {}

    @Override
    protected boolean unshares() {
        return true;
    }
}
