package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.Calls;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Translates the implementation's address spaces into {@link Mm}. A reader returns null for a missing pin, VMA or PTE.
 */
final class MmAbstraction {
    /** A PTE encodes the kind at index i as the swap type FIRST_RESERVED_TYPE + i. */
    private static final Pte.Migration.Kind[] MIGRATIONS = Pte.Migration.Kind.values();

    private final KernelView view;

    MmAbstraction(KernelView view) {
        this.view = view;
    }

    /** Compares address by address, to avoid building an {@link Mm}. */
    boolean agreesOnMm(MmId id, Machine spec) {
        int mm = id.index();
        Mm specified = spec.mms().get(id);
        if (specified == null || !view.alive(mm)) {
            // One side lacks the process, so the other side must lack it too.
            return specified == null && !view.alive(mm);
        }
        for (int i = 0; i < spec.bounds().vas(); i++) {
            Va va = Va.of(i);
            Pte expected = specified.ptes().get(va);
            Pte actual = pte(mm, va.index());
            if (!agreesOnPte(id, actual, expected, spec) || !agreesOnVmaPinAndPmd(mm, va, specified, spec)) {
                return false;
            }
        }
        return Objects.equals(callInProgress(mm), specified.call());
    }

    private boolean agreesOnPte(MmId id, @Nullable Pte actual, @Nullable Pte expected, Machine spec) {
        if (Objects.equals(actual, expected)) {
            return true;
        }
        Pte withoutHarmlessDifferences = ContpteTolerance.apply(view, id, actual, expected, spec);
        return Objects.equals(withoutHarmlessDifferences, expected);
    }

    private boolean agreesOnVmaPinAndPmd(int mm, Va va, Mm specified, Machine spec) {
        int index = va.index();
        // The specification calls a PMD mapping a leaf, after pmd_leaf().
        return Objects.equals(vma(mm, index), specified.vmas().get(va))
                && Objects.equals(pin(mm, index), specified.pins().get(va))
                && Objects.equals(
                        pmdMapping(mm, index, spec), specified.leaves().get(va));
    }

    Mm addressSpace(MmId id, Machine spec) {
        int mm = id.index();
        Mm specified = spec.mms().get(id);
        List<Va> vas = spec.bounds().vaIds();
        return new Mm(
                IdMap.of(vas, va -> vma(mm, va.index())),
                IdMap.of(vas, va -> pteWithTolerances(id, va, specified, spec)),
                specified == null ? IdMap.empty(vas) : specified.ghost(),
                callInProgress(mm),
                IdMap.of(vas, va -> pin(mm, va.index())),
                IdMap.of(vas, va -> pmdMapping(mm, va.index(), spec)));
    }

    private @Nullable Pte pteWithTolerances(MmId id, Va va, @Nullable Mm specified, Machine spec) {
        Pte expected = specified == null ? null : specified.ptes().get(va);
        return ContpteTolerance.apply(view, id, pte(id.index(), va.index()), expected, spec);
    }

    private @Nullable PinnedPage pin(int mm, int va) {
        Pfn page = PageAbstraction.pfnOrNull(view.pinnedPage(mm, va));
        return page == null ? null : new PinnedPage(page, view.pinWrite(mm, va), view.isPinnedPageInPlace(mm, va));
    }

    private @Nullable Leaf pmdMapping(int mm, int va, Machine spec) {
        return view.beginsPmdMapping(mm, va) ? new Leaf(spec.bounds().order()) : null;
    }

    private @Nullable Vma vma(int mm, int va) {
        if (!view.hasVma(mm, va)) {
            return null;
        }
        // The offset in the shmem file; negative for an anonymous VMA.
        int offset = view.vmaOffset(mm, va);
        return new Vma(
                view.vmaProt(mm, va),
                view.vmaMte(mm, va),
                offset < 0 ? null : Offset.of(offset),
                view.vmaLocked(mm, va),
                view.vmaDontCopy(mm, va),
                view.vmaWipeOnFork(mm, va));
    }

    private @Nullable Pte pte(int mm, int va) {
        long pte = view.pte(mm, va);
        if (PteCodec.isPresent(pte)) {
            return new Pte.Present(
                    Pfn.of(PteCodec.pfn(pte)),
                    PteCodec.prot(pte),
                    PteCodec.isTagged(pte),
                    PteCodec.isDirty(pte),
                    PteCodec.isYoung(pte) ? AccessFlag.YOUNG : AccessFlag.OLD,
                    PteCodec.isWaiting(pte));
        }
        if (PteCodec.isZero(pte)) {
            return new Pte.Zero(PteCodec.prot(pte).readable(), PteCodec.isTagged(pte));
        }
        if (PteCodec.isMigration(pte)) {
            return new Pte.Migration(
                    Pfn.of(PteCodec.migrationPfn(pte)),
                    MIGRATIONS[PteCodec.swapType(pte) - PteCodec.FIRST_RESERVED_TYPE],
                    PteCodec.migrationDirty(pte));
        }
        return PteCodec.isSwap(pte) ? new Pte.Swap(SlotId.of(view.pteSlot(mm, va)), PteCodec.swapExclusive(pte)) : null;
    }

    private @Nullable Call callInProgress(int mm) {
        Calls calls = view.calls();
        Va va = Va.of(calls.va(mm));
        return switch (calls.kind(mm)) {
            case NONE -> null;
            case ZAPPING -> new Call.Zapping(va, Va.of(calls.last(mm)), calls.reason(mm));
            case FORKING -> new Call.Forking(MmId.of(calls.child(mm)), va);
            case PROTECTING ->
                new Call.Protecting(va, Va.of(calls.last(mm)), calls.isClearingTags(mm), calls.sawUntagged(mm));
            case MOVING ->
                new Call.Moving(
                        va,
                        calls.mremapOldLength(mm),
                        Va.of(calls.mremapDestination(mm)),
                        calls.mremapNewLength(mm),
                        // A negative number stands for "no next address".
                        calls.mremapNext(mm) < 0 ? null : Va.of(calls.mremapNext(mm)),
                        calls.rollingBack(mm));
            case COPYING ->
                new Call.Copying(va, Pfn.of(calls.cowSource(mm)), Pfn.of(calls.page(mm)), calls.isUnshareFault(mm));
            case COLLAPSING ->
                new Call.Collapsing(va, view.order(calls.page(mm)), Pfn.of(calls.page(mm)), calls.copied(mm));
            case RESERVING ->
                new Call.Reserving(
                        va,
                        Pfn.of(calls.page(mm)),
                        Pfn.of(calls.blockToReserve(mm)),
                        calls.failedAttempts(mm),
                        calls.allocating(mm));
            case POKING -> new Call.Poking(Pfn.of(calls.page(mm)));
            case SWAPPING_IN ->
                new Call.SwappingIn(
                        va,
                        SlotId.of(calls.slot(mm)),
                        PageAbstraction.pfnOrNull(calls.page(mm)),
                        calls.bypassedSwapCache(mm));
            case INSTALLING -> new Call.Installing(va, SlotId.of(calls.slot(mm)), Pfn.of(calls.page(mm)));
        };
    }
}
