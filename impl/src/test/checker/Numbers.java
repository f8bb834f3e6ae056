package dev.pagetwin.impl.planted;

import dev.pagetwin.spec.id.*;

/** The default build must reject each marked line: see .ci/planted. */
class Numbers {
    @PfnNo int[] frames = new @PfnNo int[4];

    void store(@PfnNo int pfn, @SlotNo int slot, @VpnNo int vpn) {
        frames[vpn] = pfn;
        frames[vpn] = slot;         // error: assignment
        @PfnNo int first = vpn;     // error: assignment
        @VpnNo int third = slot;    // error: assignment
        frames[slot] = frames[vpn];
    }

    @SlotNo long give(@SlotNo long slot, @PfnNo long pfn) {
        take(slot);
        take(pfn);                  // error: argument
        take(7);                    // error: argument
        return pfn;                 // error: return
    }

    void take(@SlotNo long slot) {}

    record Entry(@SlotNo int slot) {}

    @SlotNo int slot(Entry entry, @PfnNo int pfn) {
        new Entry(pfn);             // error: argument
        return entry.slot();
    }

    /** impl/README.md says that subscripts and comparisons are not checked. */
    boolean unchecked(@PfnNo int pfn, @SlotNo int slot, @VpnNo int vpn) {
        frames[slot] = pfn;
        return pfn == vpn;
    }

    boolean plainUse(@PfnNo long pfn, long word) {
        return pfn << 12 == word && pfn < 9 && (word >>> pfn & 1) != 0;
    }
}
