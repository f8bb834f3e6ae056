package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.Allocation;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.swap.Willneed;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The facts of a page on the model, which a real kernel takes from the PTE, pagemap and {@code /proc/kpageflags}. PTE
 * bits come from the implementation, and the rest from the specification. A fact that the model cannot tell is left
 * out, such as {@code young}, since its fork and swapoff do not age PTEs.
 */
final class PageFacts {
    private static final int VALID_BIT = 0;

    /** The bit number of each fact in a present PTE, which the implementation encodes as arm64 does. */
    private static final Map<String, Integer> PTE_BITS = Map.of(
            "valid", VALID_BIT, "user", 6, "read-only", 7, "write", 51, "cont", 52, "sw-dirty", 55, "special", 56);

    /** The model lacks every call and setting that would make one of these facts true. */
    private static final List<String> ALWAYS_FALSE = List.of("guard", "uffd-wp", "soft-dirty", "huge", "hwpoison");

    private static final List<String> PAGE_FLAGS = List.of(
            "locked",
            "dirty",
            "writeback",
            "anon",
            "swapcache",
            "swapbacked",
            "head",
            "tail",
            "thp",
            "mte-tagged",
            "mlocked",
            "unevictable");

    /** Where the contents of an address are: in a physical page, in a swap slot, in both, or nowhere yet. */
    private record Location(@Nullable Pfn page, @Nullable SlotId slot) {}

    private final Machine m;
    private final MmId mm;
    private final HardwareDirtyBits dirtyBits;

    /** The implementation's PTEs, by process and address with a space between. */
    private final Map<String, Long> encodedPtes;

    private final CaseKernelChoices kernelChoices;

    PageFacts(LiveRun run, MmId mm, HardwareDirtyBits dirtyBits, CaseKernelChoices kernelChoices) {
        this.kernelChoices = kernelChoices;
        this.dirtyBits = dirtyBits;
        this.m = run.machine();
        this.mm = mm;
        this.encodedPtes = run.twin().implementation().rawPtesByAddress(m);
    }

    Map<String, String> of(Va va) {
        Map<String, String> facts = new HashMap<>();
        ALWAYS_FALSE.forEach(name -> facts.put(name, RunOutcome.NO));
        Pte pte = m.mm(mm).ptes().get(va);
        addPte(facts, va, pte);
        Location location = locate(va, pte);
        Pfn page = location.page();
        if (page != null) {
            addPhysicalPage(facts, page, /* isPrivate= */ !isShmem(va));
        } else if (pte instanceof Pte.Zero) {
            addZeroPage(facts);
        } else {
            addNoPhysicalPage(facts);
        }
        SlotId slot = location.slot();
        boolean hasSavedTags = slot != null && m.tagStore().saved().has(slot);
        facts.put(RunOutcome.SAVED_TAGS, yesOrNo(hasSavedTags));
        int swapEntriesForSlot = slot == null ? 0 : m.users(slot);
        facts.put(RunOutcome.SWAP_COUNT, Integer.toString(swapEntriesForSlot));
        return facts;
    }

    private Location locate(Va va, @Nullable Pte pte) {
        if (pte instanceof Pte.Swap entry) {
            return locateBySlot(entry.slot());
        }
        Offset shmemOffset = shmemOffsetAt(va);
        if (pte == null && shmemOffset != null) {
            // Shmem without a PTE: ask the page cache.
            SlotId slot = m.file().swapped(shmemOffset);
            return slot != null ? locateBySlot(slot) : locateByPage(m.file().resident(shmemOffset));
        }
        return locateByPage(m.mm(mm).page(va));
    }

    /** A page in swap may also be in the swap cache. */
    private Location locateBySlot(SlotId slot) {
        return new Location(m.cachedAt(slot), slot);
    }

    /** A resident page may also have a slot. */
    private Location locateByPage(@Nullable Pfn page) {
        return new Location(page, page == null ? null : m.slotOf(page));
    }

    private boolean isShmem(Va va) {
        return shmemOffsetAt(va) != null;
    }

    private @Nullable Offset shmemOffsetAt(Va va) {
        return m.offset(mm, va);
    }

    boolean isInSwap(Va va) {
        boolean hasPresentPte = m.mm(mm).mapped(va) != null;
        return !hasPresentPte && Willneed.slotAt(m, mm, va) != null;
    }

    private void addPte(Map<String, String> facts, Va va, @Nullable Pte pte) {
        boolean present = pte instanceof Pte.Mapped;
        long encoded = present ? encodedPtes.getOrDefault(mm + " " + va, 0L) : 0;
        PTE_BITS.forEach((name, bit) -> facts.put(name, yesOrNo(hasBit(encoded, bit))));
        boolean isValid = hasBit(encoded, VALID_BIT);
        // Not the opposite of "present": to the hardware, the PTE is not empty, but invalid.
        facts.put("non-present", yesOrNo(pte != null && !isValid));
        facts.put("block", yesOrNo(present && m.mm(mm).pmdMapped(va))); // arm64 calls a PMD mapping a block
        facts.put("present", yesOrNo(present));
        facts.put("swapped", yesOrNo(pte != null && !present));
        facts.put("file", yesOrNo(pte != null && isShmem(va)));
        facts.put("exclusive", yesOrNo(pte instanceof Pte.Present entry && pagemapExclusiveBit(va, entry.page())));
        facts.put("zero", yesOrNo(pte instanceof Pte.Zero));
        // With a present PTE, "young" is left out as unknown.
        if (!present) {
            facts.put("young", RunOutcome.NO);
        }
        if (present && dirtyBits.lacksSoftwareBit(m, mm, va)) {
            // The hardware does not set the software dirty bit.
            facts.put("sw-dirty", RunOutcome.NO);
        }
    }

    /** Linux 7.3 gives every page of a PMD mapping the bit of the first page. */
    private boolean pagemapExclusiveBit(Va va, Pfn page) {
        boolean pageIsExclusive = m.mappings(page) == 1;
        if (!m.mm(mm).pmdMapped(va)) {
            return pageIsExclusive;
        }
        boolean headIsExclusive = m.mappings(m.head(page)) == 1;
        // followsLinux73() makes the test run once for each release, so call it only if the two answers differ.
        if (headIsExclusive == pageIsExclusive) {
            return pageIsExclusive;
        }
        return kernelChoices.followsLinux73() ? headIsExclusive : pageIsExclusive;
    }

    private static void addNoPhysicalPage(Map<String, String> facts) {
        PAGE_FLAGS.forEach(name -> facts.put(name, RunOutcome.NO));
        facts.put("resident", RunOutcome.NO);
        facts.put("mapcount", "0");
        facts.put("node", RunOutcome.NOTHING);
        facts.put(RunOutcome.ORDER, RunOutcome.NOTHING);
    }

    /** The zero page differs from no page at all in only three facts. */
    private static void addZeroPage(Map<String, String> facts) {
        addNoPhysicalPage(facts);
        facts.put("resident", RunOutcome.YES);
        facts.put(RunOutcome.ORDER, "0");
        facts.remove("mte-tagged"); // unknown
    }

    private void addPhysicalPage(Map<String, String> facts, Pfn page, boolean isPrivate) {
        Folio folio = m.folio(page);
        facts.put("locked", yesOrNo(folio.locked()));
        facts.put("dirty", yesOrNo(folio.dirty()));
        facts.put("writeback", yesOrNo(folio.writeback()));
        facts.put("swapcache", yesOrNo(folio.cached()));
        facts.put("swapbacked", yesOrNo(!folio.lazyFree()));
        facts.put("head", yesOrNo(folio.large() && m.head(page).equals(page)));
        facts.put("tail", yesOrNo(!m.head(page).equals(page)));
        facts.put("thp", yesOrNo(folio.large()));
        // /proc/kpageflags gives each page of a folio the flags of the first.
        facts.put("mte-tagged", yesOrNo(m.page(m.head(page)).tagged()));
        facts.put("resident", RunOutcome.YES);
        facts.put("mapcount", Integer.toString(m.mappings(page)));
        facts.put("node", Integer.toString(Allocation.nodeOf(m, page)));
        facts.put(RunOutcome.ORDER, Integer.toString(folio.order()));
        // A folio in the swap cache is anonymous only if it was mapped before, which the model does not remember.
        if (!isPrivate || m.mappings(page) > 0) {
            facts.put("anon", yesOrNo(isPrivate));
        }
        String mlocked = kernelChoices.mlocks().mlockedFact(m, page);
        facts.put("mlocked", mlocked);
        facts.put("unevictable", mlocked);
    }

    private static boolean hasBit(long word, int bit) {
        return ((word >> bit) & 1) != 0;
    }

    private static String yesOrNo(boolean value) {
        return value ? RunOutcome.YES : RunOutcome.NO;
    }
}
