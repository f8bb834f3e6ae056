package dev.pagetwin.impl;

import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;

/** The only casts from a plain int to a PFN, swap slot or virtual page number. The caller vouches for the unit. */
public final class Ids {
    public static final @PfnNo int NO_PFN = pfn(-1);

    public static final @SlotNo int NO_SLOT = slot(-1);

    public static final @VpnNo int NO_VPN = vpn(-1);

    private Ids() {}

    @SuppressWarnings("subtyping") // a bare number enters the type here
    public static @PfnNo int pfn(int number) {
        return number;
    }

    @SuppressWarnings("subtyping") // a bare number enters the type here
    public static @SlotNo int slot(int number) {
        return number;
    }

    @SuppressWarnings("subtyping") // a bare number enters the type here
    public static @VpnNo int vpn(int number) {
        return number;
    }
}
