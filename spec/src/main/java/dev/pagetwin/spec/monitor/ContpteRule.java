package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.monitor.HardwareEvent.BlockAfterStep;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The rule for a contpte block: an aligned group of {@code CONT_PTES} PTEs that {@code PTE_CONT} lets a TLB hold as one
 * entry. Hardware may then use any of the PTEs for any of the pages. So after every step, a block in which one PTE has
 * that bit is {@link #WHOLE}, {@link #ALIGNED} and {@link #UNIFORM}, and maps one folio.
 *
 * <p>To <em>fold</em> a block is to set that bit in its PTEs, and to <em>unfold</em> it is to clear the bit. The code
 * under test chooses when to fold a block. It must unfold the block before it clears, moves or protects a part of it.
 * Folding and unfolding replace valid PTEs, so the TLB rules of {@link MmuRule} apply as to any other PTE.
 */
public enum ContpteRule {
    WHOLE(
            "ContpteBlockIsWhole",
            "If one PTE of a block has PTE_CONT, all do.",
            "Arm ARM rule RNGLXZ, on a misprogrammed Contiguous bit",
            "an access to the contpte block at {0} may reach an unmapped page"),
    /** Hardware reads one PFN and derives the others from the address. */
    ALIGNED(
            "ContpteBlockIsAligned",
            "A contpte block maps consecutive, naturally aligned frames.",
            "Arm ARM rule RJQQTC; the comment in __contpte_try_fold()",
            "an access to the contpte block at {0} may reach the wrong page"),
    /** Access flags and dirty bits may differ: hardware sets any one of them for the whole folio. */
    UNIFORM(
            "ContpteBlockIsUniform",
            "The PTEs of a contpte block have the same permissions and memory type.",
            "Arm ARM rule RJQQTC; the comment in contpte_wrprotect_ptes()",
            "an access to the contpte block at {0} may get the wrong permissions");

    /** Linux's own rule: a block's PTEs share their access and dirty flags, and core mm tracks these per folio. */
    static final Monitor ONE_FOLIO = new Monitor(
            "ContpteBlockIsOneFolio",
            "A contpte block maps pages of one folio.",
            new Rationale(
                    "the comments in __contpte_try_fold() and contpte_clear_young_dirty_ptes()",
                    "cleaning one folio of the contpte block at {0} may lose the dirty bit of another"),
            KernelCheck.PAGES,
            everyContpteBlock(block -> block.folios().size() == 1));

    private static final int PAGE_BITS_4K = 12;
    private static final int PAGE_BITS_16K = 14;

    private final String title;
    private final String sentence;
    private final Rationale rationale;

    ContpteRule(String title, String sentence, String source, String harm) {
        this.title = title;
        this.sentence = sentence;
        this.rationale = new Rationale(source, harm);
    }

    /**
     * Returns the number of entries in a contiguous block. A page has 2^pageBits bytes, and {@code shift} selects the
     * level of the page table: one entry of that level covers 2^shift bytes.
     */
    public static int blockSize(int pageBits, int shift) {
        if (pageBits == PAGE_BITS_4K) {
            return 16;
        }
        // With 16K pages a block has 128 PTEs, or 32 PMDs. With 64K pages it has 32 entries at either level.
        boolean isPteLevel = shift == pageBits;
        return pageBits == PAGE_BITS_16K && isPteLevel ? 128 : 32;
    }

    public String title() {
        return title;
    }

    public String sentence() {
        return sentence;
    }

    public Rationale rationale() {
        return rationale;
    }

    /**
     * Whether a block obeys this rule.
     *
     * @param ptes the block's PTEs from its start, as far as they are known; null is an invalid PTE
     * @param size {@code CONT_PTES}
     */
    public boolean holds(List<@Nullable Descriptor> ptes, int size) {
        return IntStream.range(0, ptes.size()).allMatch(i -> holdsAt(ptes, i, size));
    }

    /** The monitor that applies this rule to the model's steps. */
    Monitor monitor() {
        return new Monitor(title, sentence, rationale, KernelCheck.PAGE_TABLES, everyContpteBlock(block -> {
            List<@Nullable Descriptor> ptes = new ArrayList<>();
            block.entries().forEach(pte -> ptes.add(ModelTlbs.descriptor(pte)));
            return holds(ptes, ptes.size());
        }));
    }

    /** Returns a rule that checks the property on each contpte block that a step has written to. */
    private static Monitor.Rule everyContpteBlock(Predicate<BlockAfterStep> property) {
        return (before, events, checks) -> {
            for (HardwareEvent event : events) {
                if (event instanceof BlockAfterStep block && block.contiguous()) {
                    checks.expect(property.test(block), block.first());
                }
            }
        };
    }

    /** Whether one PTE obeys the rule. It is compared with the nearest valid PTE before it, if there is one. */
    private boolean holdsAt(List<@Nullable Descriptor> ptes, int index, int size) {
        Descriptor pte = ptes.get(index);
        if (pte == null) {
            // An invalid PTE is a hole in the block, which only the rule WHOLE forbids.
            return this != WHOLE;
        }
        int previous = index - 1;
        while (previous >= 0 && ptes.get(previous) == null) {
            previous--;
        }
        Descriptor previousPte = previous < 0 ? null : ptes.get(previous);
        return switch (this) {
            case WHOLE -> pte.contiguous();
            case ALIGNED -> {
                // Each PTE implies the frame at which the block starts. All PTEs must imply the same frame.
                long firstFrame = pte.frame() - index;
                boolean continuesPrevious = previousPte == null || previousPte.frame() - previous == firstFrame;
                yield pte.frame() % size == index && continuesPrevious;
            }
            case UNIFORM -> previousPte == null || previousPte.hasSamePermissionsAs(pte);
        };
    }
}
