package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.Calls;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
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
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Translates the implementation's address spaces into the specification's type {@link Mm}, so that the two sides can be
 * compared. An {@code Mm} has the VMAs, PTEs and pins of a process, and its system call in progress. This class is a
 * part of the {@link Abstraction}, which translates the whole state.
 *
 * <p>The implementation names processes ({@code mm}) and virtual pages ({@code va}) by plain numbers. The methods that
 * read a pin, a VMA or a PTE return null if the address has none. {@code spec} is the specification's state.
 */
final class MmAbstraction {
    /** The kinds of migration entry. A PTE encodes the kind at index i as the swap type FIRST_RESERVED_TYPE + i. */
    private static final Pte.Migration.Kind[] MIGRATIONS = Pte.Migration.Kind.values();

    private final KernelView view;
    private final Bounds bounds;

    MmAbstraction(KernelView view, Bounds bounds) {
        this.view = view;
        this.bounds = bounds;
    }

    /** Whether both sides have the same address space. Compares address by address, to avoid building an {@link Mm}. */
    boolean agreesOnMm(MmId id, Machine spec) {
        int mm = id.index();
        Mm specified = spec.mms().get(id);
        if (specified == null || !view.alive(mm)) {
            // One side lacks the process, so the other side must lack it too.
            return specified == null && !view.alive(mm);
        }
        for (int i = 0; i < spec.bounds().vas(); i++) {
            Va va = Va.of(i);
            int vaIndex = va.index();
            Pte expected = specified.ptes().get(va);
            Pte actual = pte(mm, vaIndex);
            boolean pteAgrees = Objects.equals(actual, expected)
                    || Objects.equals(tolerateContpteBits(id, actual, expected, spec), expected);
            if (!pteAgrees || !agreesOnVmaPinAndPmd(mm, va, specified, spec)) {
                return false;
            }
        }
        return Objects.equals(call(mm), specified.call());
    }

    private boolean agreesOnVmaPinAndPmd(int mm, Va va, Mm specified, Machine spec) {
        int index = va.index();
        // The specification calls a PMD mapping a leaf, after pmd_leaf().
        return Objects.equals(vma(mm, index), specified.vmas().get(va))
                && Objects.equals(pin(mm, index), specified.pins().get(va))
                && Objects.equals(
                        pmdMapping(mm, index, spec), specified.leaves().get(va));
    }

    /** Builds the address space of a live process. */
    Mm mm(MmId id, Machine spec) {
        int mm = id.index();
        Mm specified = spec.mms().get(id);
        List<Va> vas = spec.bounds().vaIds();
        Function<Va, @Nullable Pte> pteAt = va -> {
            Pte expected = specified == null ? null : specified.ptes().get(va);
            return tolerateContpteBits(id, pte(mm, va.index()), expected, spec);
        };
        // IdMap.of() calls its function for each address, and leaves out those for which the function returns null.
        return new Mm(
                IdMap.of(vas, va -> vma(mm, va.index())),
                IdMap.of(vas, pteAt::apply),
                // The ghost state is the record of what user space has stored. Only the specification has it.
                specified == null ? IdMap.empty(vas) : specified.ghost(),
                call(mm),
                IdMap.of(vas, va -> pin(mm, va.index())),
                IdMap.of(vas, va -> pmdMapping(mm, va.index(), spec)));
    }

    private @Nullable PinnedPage pin(int mm, int va) {
        Pfn page = PageAbstraction.pfnOrNull(view.pin(mm, va));
        // A pin is "placed" as long as the process has neither unmapped nor moved the page.
        return page == null ? null : new PinnedPage(page, view.pinWrite(mm, va), view.pinPlaced(mm, va));
    }

    /** The PMD mapping that begins at an address, or null. */
    private @Nullable Leaf pmdMapping(int mm, int va, Machine spec) {
        return view.pteHuge(mm, va) ? new Leaf(spec.bounds().order()) : null;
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
                    // Whether the PTE is inaccessible until memory is reserved for the page's tags.
                    PteCodec.isWaiting(pte));
        }
        if (PteCodec.isZero(pte)) {
            // The PTE maps the shared zero page.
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

    /**
     * Returns the implementation's PTE, adjusted to hide two harmless differences from the specification. Both arise
     * with contpte, where hardware sets the access flag and the dirty bit for a whole block of PTEs.
     *
     * <ul>
     *   <li>The access flag is ignored if the specification leaves it unknown.
     *   <li>A dirty bit is ignored if it has spread from another PTE of the same folio.
     * </ul>
     *
     * @param specified the specification's PTE at the same address
     */
    private @Nullable Pte tolerateContpteBits(MmId mm, @Nullable Pte pte, @Nullable Pte specified, Machine spec) {
        if (pte instanceof Pte.Present actual && specified instanceof Pte.Present expected && !pte.equals(specified)) {
            Pte.Present adjusted = expected.age() == AccessFlag.UNKNOWN ? actual.withAge(AccessFlag.UNKNOWN) : actual;
            boolean usesContpte = view.folds();
            // Apart from its access flag, the PTE must be the expected PTE with the dirty bit set. And the bit needs a
            // source: in the specification, the process must have a dirty PTE for this folio.
            boolean dirtyBitHasSpread = usesContpte
                    && adjusted.withAge(expected.age()).equals(expected.withDirty(true))
                    && spec.anyPteDirty(mm, adjusted.page());
            return dirtyBitHasSpread ? adjusted.withDirty(expected.dirty()) : adjusted;
        }
        return pte;
    }

    /** Copies into the specification's state the dirty bits that contpte spread across a folio. */
    Machine withSpreadDirtyBits(Machine spec) {
        boolean usesContpte = view.folds();
        if (!usesContpte) {
            return spec;
        }
        Machine updated = spec;
        for (int mm = 0; mm < bounds.mms(); mm++) {
            Mm specified = spec.mms().get(MmId.of(mm));
            if (specified == null) {
                continue;
            }
            for (int va = 0; va < bounds.vas(); va++) {
                Pte.Present expected = specified.present(Va.of(va));
                if (expected != null && !expected.dirty() && view.pteDirty(mm, va)) {
                    updated = updated.withPte(MmId.of(mm), Va.of(va), expected.withDirty(true));
                }
            }
        }
        return updated;
    }

    /**
     * The system call or page fault that the process is in the middle of, or null. Each case only copies the
     * implementation's fields for that kind of call into the specification's record.
     */
    private @Nullable Call call(int mm) {
        Calls calls = view.calls();
        Va va = Va.of(calls.va(mm));
        return switch (calls.kind(mm)) {
            case NONE -> null;
            case ZAPPING -> new Call.Zapping(va, Va.of(calls.last(mm)), calls.reason(mm));
            case FORKING -> new Call.Forking(MmId.of(calls.child(mm)), va);
            case PROTECTING ->
                new Call.Protecting(va, Va.of(calls.last(mm)), calls.clearing(mm), calls.sawUntagged(mm));
            case MOVING ->
                new Call.Moving(
                        va,
                        calls.len(mm),
                        Va.of(calls.to(mm)),
                        calls.size(mm),
                        // A negative number stands for "no next address".
                        calls.next(mm) < 0 ? null : Va.of(calls.next(mm)),
                        calls.rollingBack(mm));
            // A copy-on-write fault.
            case COPYING -> new Call.Copying(va, Pfn.of(calls.from(mm)), Pfn.of(calls.page(mm)), calls.unshare(mm));
            case COLLAPSING ->
                new Call.Collapsing(va, view.order(calls.page(mm)), Pfn.of(calls.page(mm)), calls.copied(mm));
            // A fault that reserves memory for a page's tags.
            case RESERVING ->
                new Call.Reserving(
                        va, Pfn.of(calls.page(mm)), Pfn.of(calls.block(mm)), calls.tries(mm), calls.allocating(mm));
            // A ptrace call that writes a tag.
            case POKING -> new Call.Poking(Pfn.of(calls.page(mm)));
            case SWAPPING_IN ->
                new Call.SwappingIn(
                        va, SlotId.of(calls.slot(mm)), PageAbstraction.pfnOrNull(calls.page(mm)), calls.bypass(mm));
            // A swap fault that has only the PTE left to set.
            case INSTALLING -> new Call.Installing(va, SlotId.of(calls.slot(mm)), Pfn.of(calls.page(mm)));
        };
    }
}
