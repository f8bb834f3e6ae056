package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds hidden boundaries, where Linux may have two anonymous VMAs and the model sees one. Linux merges only VMAs with
 * a common {@code anon_vma} and consecutive {@code vm_pgoff} ({@code can_vma_merge_after}), which the model lacks. It
 * may report too many, because Linux also merges a VMA that has had no fault yet.
 */
final class VmaOrigins {
    /** {@code va} is a virtual page number, like every {@code int} address in this class. */
    private record Address(MmId mm, int va) {}

    /**
     * What Linux compares before it merges. A page keeps its {@code vm_pgoff} in an mremap, so neighbours have
     * consecutive ones if they have moved equally many pages. A new VMA cannot share an {@code anon_vma} that fork has
     * made.
     */
    private record Origin(int anonVma, int distanceMoved, boolean isInherited) {}

    /** The entry of an unmapped page is stale, and is replaced when the page is mapped again. */
    private final Map<Address, Origin> origins = new HashMap<>();

    private int lastAnonVma;

    private final MlockHistory mlocks;

    VmaOrigins(MlockHistory mlocks) {
        this.mlocks = mlocks;
    }

    void afterStep(Op op, Machine before) throws UnsupportedByModel {
        switch (op) {
            case Mmap mmap -> afterMmap(mmap, before);
            case Mremap mremap -> afterMremap(mremap, before);
            case Fork fork -> afterFork(fork, before);
            default -> {}
        }
    }

    boolean hasBoundaryInFolio(Machine m) {
        for (MmId mm : m.mms().keys()) {
            for (Va va : m.mm(mm).ptes().keys()) {
                if (continuesFolioOfPreviousPage(m, mm, va) && isHiddenBoundary(m, mm, va.index())) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean continuesFolioOfPreviousPage(Machine m, MmId mm, Va va) {
        Pfn page = m.mm(mm).page(va);
        Pfn previous = va.index() == 0 ? null : m.mm(mm).page(va.plus(-1));
        return page != null && previous != null && m.head(page).equals(m.head(previous));
    }

    boolean hasHiddenBoundary(Machine m) {
        for (MmId mm : m.mms().keys()) {
            if (m.mm(mm).vmas().keys().stream().anyMatch(va -> isHiddenBoundary(m, mm, va.index()))) {
                return true;
            }
        }
        return false;
    }

    private boolean isHiddenBoundary(Machine m, MmId mm, int va) {
        Vma vma = anonymousVmaAt(m, mm, va);
        return vma != null
                && Objects.equals(vma, anonymousVmaAt(m, mm, va - 1))
                && (!Objects.equals(origin(mm, va), origin(mm, va - 1))
                        || mlocks.isLockedOnFault(m, mm, Va.of(va)) != mlocks.isLockedOnFault(m, mm, Va.of(va - 1)));
    }

    private void afterMmap(Mmap mmap, Machine before) {
        int first = mmap.va().index();
        Origin origin = originSharedWith(mmap, before, first - 1);
        if (origin == null) {
            origin = originSharedWith(mmap, before, first + mmap.len());
        }
        if (origin == null) {
            origin = new Origin(++lastAnonVma, /* distanceMoved= */ 0, /* isInherited= */ false);
        }
        for (int va = first; va < first + mmap.len(); va++) {
            origins.put(new Address(mmap.mm(), va), origin);
        }
    }

    /**
     * As in {@code find_mergeable_anon_vma}, the neighbour may differ only in protection, and not be moved or
     * inherited.
     */
    private @Nullable Origin originSharedWith(Mmap mmap, Machine m, int neighbour) {
        Vma vma = anonymousVmaAt(m, mmap.mm(), neighbour);
        Origin origin = origin(mmap.mm(), neighbour);
        boolean isCompatible = vma != null && differsAtMostInProtection(vma, mmap);
        boolean isShareable = origin != null && origin.distanceMoved == 0 && !origin.isInherited;
        return isCompatible && isShareable ? origin : null;
    }

    private static boolean differsAtMostInProtection(Vma neighbour, Mmap mmap) {
        Vma newVmaWithSameProtection = new Vma(neighbour.prot(), mmap.mte());
        return neighbour.equals(newVmaWithSameProtection);
    }

    private void afterMremap(Mremap mremap, Machine before) throws UnsupportedByModel {
        int from = mremap.va().index();
        int oldLength = mremap.len();
        int newLength = mremap.size();
        for (int va = from + 1; va < from + Math.min(oldLength, newLength); va++) {
            if (isHiddenBoundary(before, mremap.mm(), va)) {
                throw new UnsupportedByModel("an mremap of two VMAs that Linux may not have merged");
            }
        }
        Origin origin = origin(mremap.mm(), from);
        if (origin == null) {
            return;
        }
        Va to = mremap.to();
        int distance = to == null ? 0 : to.index() - from; // no destination: resized in place
        Origin moved = new Origin(origin.anonVma, origin.distanceMoved + distance, origin.isInherited);
        for (int i = 0; i < newLength; i++) {
            origins.put(new Address(mremap.mm(), from + distance + i), moved);
        }
    }

    /** Each VMA of the parent gets an {@code anon_vma} of its own in the child. */
    private void afterFork(Fork fork, Machine before) {
        for (Va page : before.mm(fork.mm()).vmas().keys()) {
            int va = page.index();
            Vma vma = anonymousVmaAt(before, fork.mm(), va);
            if (vma == null) {
                continue;
            }
            boolean startsVma = !Objects.equals(vma, anonymousVmaAt(before, fork.mm(), va - 1))
                    || isHiddenBoundary(before, fork.mm(), va);
            if (startsVma) {
                lastAnonVma++;
            }
            Origin inherited = new Origin(lastAnonVma, /* distanceMoved= */ 0, /* isInherited= */ true);
            origins.put(new Address(fork.child(), va), inherited);
        }
    }

    private @Nullable Origin origin(MmId mm, int va) {
        return origins.get(new Address(mm, va));
    }

    /** The attributes of an anonymous page; null for a shared page, a hole, or an address out of range. */
    private static @Nullable Vma anonymousVmaAt(Machine m, MmId mm, int va) {
        Vma vma = va < 0 || va >= m.bounds().vas() ? null : m.mm(mm).vmas().get(Va.of(va));
        return vma == null || vma.shared() ? null : vma;
    }
}
