package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.VpnNo;

public class Munlock extends Mlock {
    public Munlock(Core k) {
        super(k);
    }

    public long munlock(int mm, @VpnNo int va, int len) {
        return change(mm, va, len, /* locked= */ false);
    }
}
