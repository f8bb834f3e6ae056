package dev.pagetwin.impl.path;

import dev.pagetwin.spec.id.VpnNo;

/** {@code munlock}: the opposite of {@link Mlock}. */
public class Munlock extends Mlock {
    public Munlock(Core k) {
        super(k);
    }

    public long munlock(int mm, @VpnNo int va, int len) {
        return change(mm, va, len, /* locked= */ false);
    }
}
