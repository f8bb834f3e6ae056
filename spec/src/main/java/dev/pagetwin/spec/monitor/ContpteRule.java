package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.monitor.HardwareEvent.BlockAfterStep;
import dev.pagetwin.spec.monitor.Rationale.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The rules for a contpte block: an aligned group of {@code CONT_PTES} PTEs with the bit {@code PTE_CONT}. A TLB may
 * hold such a block as one entry, so hardware may use any of its PTEs for any of its pages. Therefore, after every
 * step, a block in which any PTE has the bit must be {@link #WHOLE}, {@link #ALIGNED} and {@link #UNIFORM}, and must
 * map one folio. Before the kernel clears, moves or protects a part of a block, it must clear the bit in all its PTEs.
 * Setting or clearing the bit replaces valid PTEs, so the TLB rules of {@link MmuRule} apply too.
 *
 * <p>Each rule has four texts: its name in reports, the rule as a sentence, its source, and the harm that a violation
 * does, in which {@code {0}} stands for the block.
 */
public enum ContpteRule {
    WHOLE(
            "ContpteBlockIsWhole",
            "If one PTE of a block has PTE_CONT, all do.",
            "Arm ARM rule RNGLXZ, on a misprogrammed Contiguous bit",
            "an access to {0} may reach an unmapped page"),
    /** Hardware reads one PFN and derives the others from the address. */
    ALIGNED(
            "ContpteBlockIsAligned",
            "A contpte block maps consecutive, naturally aligned frames.",
            "Arm ARM rule RJQQTC; the comment in __contpte_try_fold()",
            "an access to {0} may reach the wrong page"),
    /** Access flags and dirty bits may differ, since hardware sets such a flag in just one PTE of the block. */
    UNIFORM(
            "ContpteBlockIsUniform",
            "The PTEs of a contpte block have the same permissions and memory type.",
            "Arm ARM rule RJQQTC; the comment in contpte_wrprotect_ptes()",
            "an access to {0} may get the wrong permissions");

    /**
     * A rule of Linux, not of the hardware. The PTEs of a block share their access and dirty flags, and core mm tracks
     * these flags per folio. So a block must not span two folios.
     */
    static final Monitor ONE_FOLIO = new Monitor(
            "ContpteBlockIsOneFolio",
            "A contpte block maps pages of one folio.",
            new Rationale(
                    "the comments in __contpte_try_fold() and contpte_clear_young_dirty_ptes()",
                    Subject.CONTPTE_BLOCK,
                    "cleaning one folio of {0} may lose the dirty bit of another"),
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
        this.rationale = new Rationale(source, Subject.CONTPTE_BLOCK, harm);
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
     * @param ptes the block's PTEs from its start, with null for an invalid PTE. The list may end before the block does
     * @param size the number of PTEs in a whole block ({@code CONT_PTES})
     */
    public boolean holds(List<@Nullable Descriptor> ptes, int size) {
        return IntStream.range(0, ptes.size()).allMatch(i -> holdsAt(ptes, i, size));
    }

    Monitor monitor() {
        return new Monitor(title, sentence, rationale, KernelCheck.PAGE_TABLES, everyContpteBlock(block -> {
            List<@Nullable Descriptor> ptes = new ArrayList<>();
            block.entries().forEach(pte -> ptes.add(ModelTlbs.descriptor(pte)));
            return holds(ptes, ptes.size());
        }));
    }

    private static Monitor.Rule everyContpteBlock(Predicate<BlockAfterStep> property) {
        return (_, events, checks) -> {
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
                // PTE 3 with frame 35 implies that the block starts at frame 32. All PTEs must imply the same start,
                // and that start must be a multiple of size.
                long firstFrame = pte.frame() - index;
                boolean continuesPrevious = previousPte == null || previousPte.frame() - previous == firstFrame;
                yield pte.frame() % size == index && continuesPrevious;
            }
            case UNIFORM -> previousPte == null || previousPte.hasSamePermissionsAs(pte);
        };
    }
}
