package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.collections.impl.list.mutable.primitive.IntArrayList;
import org.eclipse.collections.impl.map.mutable.primitive.IntObjectHashMap;

/**
 * Finds the PTEs of a folio. Like {@code folio->index}, it records only at which addresses a frame may be mapped, so
 * fork and munmap need not update it.
 */
final class ReverseMap {
    record Mapping(int mm, @VpnNo int va) {}

    private final KernelView view;
    private final int processes;
    private final int[] address;

    private final int[] likelyOwner;

    /** A frame has more addresses only if mremap has moved it in some of the processes that share it. */
    private final IntObjectHashMap<IntArrayList> otherAddresses = new IntObjectHashMap<>();

    ReverseMap(KernelView view) {
        this.view = view;
        processes = view.geometry().mms();
        address = new int[view.geometry().frames()];
        likelyOwner = new int[address.length];
    }

    /** Call this once a PTE maps the frame, unless fork has copied that PTE. */
    void add(@PfnNo int frame, int mm, @VpnNo int va) {
        if (view.mapcount(frame) == 1) {
            address[frame] = va;
            likelyOwner[frame] = mm;
            if (otherAddresses.notEmpty()) {
                otherAddresses.removeKey(frame);
            }
        } else if (va != address[frame]) {
            IntArrayList others = otherAddresses.getIfAbsentPut(frame, () -> new IntArrayList(1));
            // Repeated moves must not grow the list.
            others.removeIf(other -> other == va || !isMappedAt(frame, Ids.vpn(other)));
            others.add(va);
        }
    }

    List<Mapping> mappingsOf(@PfnNo int head) {
        int pages = 1 << view.order(head);
        List<Mapping> mappings = new ArrayList<>(pages);
        for (int i = 0; i < pages; i++) {
            @PfnNo int frame = Ids.pfn(head + i);
            int wanted = mappings.size() + view.mapcount(frame);
            find(frame, Ids.vpn(address[frame]), wanted, mappings);
            if (mappings.size() < wanted) {
                otherAddresses
                        .getIfAbsent(frame, IntArrayList::new)
                        .forEach(other -> find(frame, Ids.vpn(other), wanted, mappings));
            }
        }
        return mappings;
    }

    private boolean isMappedAt(@PfnNo int frame, @VpnNo int va) {
        List<Mapping> found = new ArrayList<>(1);
        find(frame, va, /* wanted= */ 1, found);
        return !found.isEmpty();
    }

    private void find(@PfnNo int frame, @VpnNo int va, int wanted, List<Mapping> found) {
        int mm = likelyOwner[frame];
        for (int left = processes; left > 0 && found.size() < wanted; left--) {
            long pte = view.rawPte(mm, va);
            if (PteCodec.isPresent(pte) && PteCodec.pfn(pte) == frame) {
                found.add(new Mapping(mm, va));
            }
            mm = mm + 1 == processes ? 0 : mm + 1;
        }
    }
}
