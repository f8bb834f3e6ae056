package dev.pagetwin.spec.monitor;

import java.util.List;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Arm's rules for a block of PTEs of which one has {@code PTE_CONT}. Hardware may use any of them for any of its pages. */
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

    private final String title;
    private final String sentence;
    private final Rationale rationale;

    ContpteRule(String title, String sentence, String source, String harm) {
        this.title = title;
        this.sentence = sentence;
        this.rationale = new Rationale(source, harm);
    }

    /** The entries in a block, with pages of 2^pageBits bytes, at the level where an entry covers 2^shift bytes. */
    public static int blockSize(int pageBits, int shift) {
        // 4K pages have blocks of 16 entries, 64K pages of 32, and 16K pages of 128 PTEs or 32 PMDs.
        if (pageBits == 12) {
            return 16;
        }
        return pageBits == 14 && shift == pageBits ? 128 : 32;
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

    private boolean holdsAt(List<@Nullable Descriptor> ptes, int index, int size) {
        Descriptor pte = ptes.get(index);
        if (pte == null) {
            return this != WHOLE;
        }
        int previous = index - 1;
        while (previous >= 0 && ptes.get(previous) == null) {
            previous--;
        }
        Descriptor other = previous < 0 ? null : ptes.get(previous);
        return switch (this) {
            case WHOLE -> pte.contiguous();
            case ALIGNED ->
                pte.frame() % size == index && (other == null || other.frame() - previous == pte.frame() - index);
            case UNIFORM -> other == null || other.permitsLike(pte);
        };
    }
}
