package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.MappingListener;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.collections.impl.map.mutable.primitive.IntObjectHashMap;
import org.eclipse.collections.impl.set.mutable.primitive.IntHashSet;

/**
 * Finds the PTEs of a folio. Like {@code folio->index}, it records one address for a frame, and looks there in the
 * relatives of the process that first mapped it. So fork and munmap need not update it. Only a PTE at another address
 * is listed by itself: mremap has then moved the frame in some of the processes that share it.
 */
final class ReverseMap implements MappingListener {
    record Mapping(int mm, @VpnNo int va) {}

    final Processes processes;

    private final KernelView view;
    private final int pagesPerMm;
    private final int[] address;
    private final int[] likelyOwner;

    // Both may still have PTEs that are gone. The first has each as mm * pagesPerMm + va.
    private final IntObjectHashMap<IntHashSet> elsewhereOfFrame = new IntObjectHashMap<>();
    private final IntObjectHashMap<IntHashSet> elsewhereOfProcess = new IntObjectHashMap<>();

    ReverseMap(KernelView view) {
        this.view = view;
        processes = new Processes(view.geometry().mms());
        pagesPerMm = view.geometry().vas();
        address = new int[view.geometry().frames()];
        likelyOwner = new int[address.length];
    }

    // ---- what the kernel reports

    @Override
    public void mapping(@PfnNo int frame, int mm, @VpnNo int va) {
        if (view.mapcount(frame) == 1) {
            address[frame] = va;
            likelyOwner[frame] = mm;
            if (elsewhereOfFrame.notEmpty()) {
                elsewhereOfFrame.removeKey(frame);
            }
        } else if (va != address[frame]) {
            IntHashSet ptes = elsewhereOfFrame.getIfAbsentPut(frame, () -> new IntHashSet(1));
            // Repeated moves must not grow the set.
            if (ptes.size() > 2 * view.mapcount(frame)) {
                ptes.removeIf(pte -> !maps(pte / pagesPerMm, Ids.vpn(pte % pagesPerMm), frame));
            }
            ptes.add(mm * pagesPerMm + va);
            elsewhereOfProcess.getIfAbsentPut(mm, IntHashSet::new).add(va);
        }
    }

    @Override
    public void moved(int mm, @VpnNo int to, int pages) {
        int last = to + pages - 1;
        @VpnNo int va = view.firstPopulated(mm, to, last);
        while (va != Ids.NO_VPN) {
            addIfPresent(mm, va);
            boolean hasNeighbour = va < last && view.rawPte(mm, Ids.vpn(va + 1)) != PteCodec.NONE;
            va = hasNeighbour ? Ids.vpn(va + 1) : view.firstPopulated(mm, va + 1, last);
        }
    }

    @Override
    public void forkBegun(int parent, int child) {
        processes.add(parent, child);
    }

    @Override
    public void forkEnded(int parent, int child) {
        IntHashSet addresses = elsewhereOfProcess.removeKey(parent);
        if (addresses != null) {
            // The parent's are listed anew, which drops those that are gone.
            addresses.forEach(va -> {
                addIfPresent(parent, Ids.vpn(va));
                addIfPresent(child, Ids.vpn(va));
            });
        }
    }

    @Override
    public void exited(int mm) {
        processes.remove(mm);
        elsewhereOfProcess.removeKey(mm);
    }

    private void addIfPresent(int mm, @VpnNo int va) {
        long pte = view.rawPte(mm, va);
        if (PteCodec.isPresent(pte)) {
            mapping(PteCodec.pfn(pte), mm, va);
        }
    }

    // ---- queries

    List<Mapping> mappingsOf(@PfnNo int head) {
        int pages = 1 << view.order(head);
        List<Mapping> mappings = new ArrayList<>(pages);
        for (int i = 0; i < pages; i++) {
            @PfnNo int frame = Ids.pfn(head + i);
            int wanted = mappings.size() + view.mapcount(frame);
            IntHashSet elsewhere = elsewhereOfFrame.isEmpty() ? null : elsewhereOfFrame.get(frame);
            if (elsewhere != null) {
                elsewhere.forEach(pte -> addIfMapped(pte / pagesPerMm, Ids.vpn(pte % pagesPerMm), frame, mappings));
            }
            findAtAddress(frame, wanted, mappings);
        }
        return mappings;
    }

    /** Goes both ways round the ring, until {@code found} has the wanted size. */
    private void findAtAddress(@PfnNo int frame, int wanted, List<Mapping> found) {
        int owner = likelyOwner[frame];
        if (!view.alive(owner)) {
            owner = view.alive(processes.previous(owner)) ? processes.previous(owner) : 0;
        }
        int ahead = owner;
        int behind = processes.previous(owner);
        for (int i = 0; i < processes.count() && found.size() < wanted; i++) {
            if (i % 2 == 0) {
                addIfMapped(ahead, Ids.vpn(address[frame]), frame, found);
                ahead = processes.next(ahead);
            } else {
                addIfMapped(behind, Ids.vpn(address[frame]), frame, found);
                behind = processes.previous(behind);
            }
        }
    }

    private void addIfMapped(int mm, @VpnNo int va, @PfnNo int frame, List<Mapping> found) {
        if (maps(mm, va, frame)) {
            found.add(new Mapping(mm, va));
        }
    }

    private boolean maps(int mm, @VpnNo int va, @PfnNo int frame) {
        long pte = view.rawPte(mm, va);
        return PteCodec.isPresent(pte) && PteCodec.pfn(pte) == frame;
    }

    /** Names a pin of the frame's folio, as a clause. */
    String describePinOf(@PfnNo int frame) {
        @PfnNo int head = view.head(frame);
        for (Mapping mapping : mappingsOf(head)) {
            @PfnNo int pinned = view.pinnedPage(mapping.mm(), mapping.va());
            if (pinned != Ids.NO_PFN && view.head(pinned) == head) {
                return "process " + mapping.mm() + " has pinned page " + mapping.va() + ", in the same folio";
            }
        }
        return "its folio is pinned at an address that no longer maps it";
    }
}
