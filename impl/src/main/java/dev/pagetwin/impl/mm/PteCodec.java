package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import org.apiguardian.api.API;

/**
 * Encodes and decodes PTEs. A PTE is a {@code long}, laid out as an arm64 stage 1 page descriptor. A method that
 * "changes" a PTE returns the new value.
 *
 * <p><b>Mapped and present.</b> A PTE is <em>mapped</em> if it refers to a page in memory, even with PROT_NONE. Linux
 * calls that present. Here, <em>present</em> is narrower, and excludes the shared zero page. A PTE is <em>valid</em> if
 * hardware may use it, which means mapped and not PROT_NONE.
 *
 * <p><b>Dirty.</b> A PTE can be dirty in two ways. Software sets the DIRTY bit, whereas hardware clears the RDONLY bit.
 * So RDONLY does not tell whether a PTE is writable; the DBM bit (dirty bit modifier) does. A clean writable PTE has
 * both DBM and RDONLY, and hardware clears RDONLY on the first write. {@link #canonical} makes the software and
 * hardware states agree, so that PTEs can be compared with {@code ==}.
 *
 * <p>These are the usual combinations of the three bits:
 *
 * <pre>
 * DBM  RDONLY  DIRTY
 *  0     1       0     read-only and clean
 *  0     1       1     read-only and dirty, as after wrprotect() of a dirty PTE
 *  1     1       0     writable and clean
 *  1     0       0     writable, and just written: hardware has cleared RDONLY
 *  1     0       1     writable and dirty, in the form that canonical() returns
 * </pre>
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public final class PteCodec {
    /** The empty PTE. */
    public static final long NONE = 0;

    /** Swap types from this value to 31 denote migration entries. */
    public static final int FIRST_RESERVED_TYPE = 29;

    /** The type of a migration entry that is to be remapped read-only. */
    public static final int MIGRATION_READ = 29;

    /** The type of a migration entry that is to be remapped read-only, of a page that was exclusive. */
    public static final int MIGRATION_READ_EXCLUSIVE = 30;

    /** The type of a migration entry that may be remapped writable. */
    public static final int MIGRATION_WRITE = 31;

    // ---- The layout of a present PTE, from the lowest bit up.

    /** Hardware may use the PTE. Clear in a PROT_NONE PTE. */
    private static final long VALID = 1;

    /** The PTE is a page descriptor. */
    private static final long PAGE = 1L << 1;

    /** AttrIndx: 0 for normal memory, and 1 for normal memory with MTE's memory tags. */
    private static final long ATTR_MASK = 7L << 2;

    private static final long ATTR_NORMAL_TAGGED = 1L << 2;

    /** AP[1]: user space has access. */
    private static final long USER = 1L << 6;

    /** AP[2]: read-only to hardware. In a writable PTE it means clean. */
    private static final long RDONLY = 1L << 7;

    private static final long INNER_SHAREABLE = 3L << 8;

    /** AF: the PTE is young. */
    private static final long ACCESS_FLAG = 1L << 10;

    private static final long NOT_GLOBAL = 1L << 11;
    private static final int PFN_SHIFT = 12;
    private static final long PFN_MASK = (1L << 36) - 1;
    private static final long PFN_FIELD = PFN_MASK << PFN_SHIFT;

    /** The dirty bit modifier: the PTE is writable, and a first write clears {@link #RDONLY}. */
    private static final long DBM = 1L << 51;

    /** The PTE is part of a contpte block. */
    private static final long CONT = 1L << 52;

    /** PXN and UXN: execute-never. */
    private static final long NO_EXEC = 3L << 53;

    /** A software bit: the PTE is dirty. */
    private static final long DIRTY = 1L << 55;

    /** A software bit: the page is not refcounted. Used only for the zero page, with PFN 0. */
    private static final long SPECIAL = 1L << 56;

    /** A software bit: the PTE maps a page, though it is not valid. */
    private static final long PROT_NONE = 1L << 58;

    /** A software bit: the PTE is PROT_NONE until memory is reserved for the page's tags. */
    private static final long FAULT_ON_ACCESS = 1L << 60;

    private static final long EVERY_PRESENT = PAGE | INNER_SHAREABLE | ACCESS_FLAG | NOT_GLOBAL | NO_EXEC;

    /** All bits that a present PTE may have. {@link #SPECIAL} is left out, since only the zero page has it. */
    private static final long PRESENT_FIELDS = VALID
            | EVERY_PRESENT
            | ATTR_MASK
            | USER
            | RDONLY
            | PFN_FIELD
            | DBM
            | CONT
            | DIRTY
            | PROT_NONE
            | FAULT_ON_ACCESS;

    // ---- The layout of a swap entry. VALID, PAGE and PROT_NONE are clear. A migration entry is a swap entry with a
    // reserved type, and with a PFN in place of the offset.

    /** Only one process had the page ({@code PageAnonExclusive}). */
    private static final long SWAP_EXCLUSIVE = 1L << 2;

    /** The type, in bits 3 to 7, is the number of the swap device, or a migration type. */
    private static final int TYPE_SHIFT = 3;

    private static final long TYPE_MASK = 31;

    /** The offset, in bits 8 to 57, counts pages of the swap device. */
    private static final int OFFSET_SHIFT = 8;

    private static final long OFFSET_MASK = (1L << 50) - 1;

    /**
     * The swap header takes the first page of a device. The offset in a PTE counts that page, but the offsets that the
     * methods take and return do not. So {@code swap(type, 0, exclusive)} stores the offset 1, and no swap
     * entry equals {@link #NONE}.
     */
    private static final int HEADER_PAGES = 1;

    /**
     * The PTE that a migration entry replaces was dirty. Bit 44 is reserved for the young bit, but unused, since a
     * remapped PTE is always young here.
     */
    private static final long MIGRATION_DIRTY = 1L << 45;

    private PteCodec() {}

    // ---- present PTEs

    /**
     * Builds a young, present PTE.
     *
     * @param tagged whether the PTE has the tagged memory attribute
     * @param dirty whether it is dirty
     */
    public static long present(@PfnNo int pfn, Prot prot, boolean tagged, boolean dirty) {
        long pfnBits = (long) pfn << PFN_SHIFT;
        long memoryAttribute = tagged ? ATTR_NORMAL_TAGGED : 0;
        long softwareDirty = dirty ? DIRTY : 0;
        long word = EVERY_PRESENT | pfnBits | memoryAttribute | softwareDirty;
        if (prot == Prot.NONE) {
            return word | PROT_NONE | RDONLY;
        }
        if (prot == Prot.RO) {
            return word | VALID | USER | RDONLY;
        }
        // A writable PTE is RDONLY for as long as it is clean.
        return word | VALID | USER | DBM | (dirty ? 0 : RDONLY);
    }

    /** Whether the PTE maps a refcounted page, which excludes the zero page. */
    public static boolean isPresent(long pte) {
        return isMapped(pte) && (pte & SPECIAL) == 0;
    }

    /** {@code pte_present}: includes {@code PROT_NONE} and the zero page. */
    public static boolean isMapped(long pte) {
        return (pte & (VALID | PROT_NONE)) != 0;
    }

    /** {@code pte_valid}. */
    public static boolean isValid(long pte) {
        return (pte & VALID) != 0;
    }

    /** {@code pte_pfn}. The PTE must be present. */
    public static @PfnNo int pfn(long pte) {
        return Ids.pfn((int) ((pte >>> PFN_SHIFT) & PFN_MASK));
    }

    /** A present PTE with its PFN masked out. */
    public static long withoutPfn(long pte) {
        return pte & ~PFN_FIELD;
    }

    /** {@code pte} with the PFN of {@code other}. Both must be present. */
    public static long withPfnOf(long pte, long other) {
        return withoutPfn(pte) | (other & PFN_FIELD);
    }

    /** {@code pte_advance_pfn}; {@code frames} may be negative. */
    public static long advance(long pte, int frames) {
        return pte + ((long) frames << PFN_SHIFT);
    }

    /**
     * The PTE for page number {@code index} of a huge page. {@code pmd} is the huge page's entry, encoded like the PTE
     * of its first page. It may be present, a migration entry or empty.
     */
    public static long ofPmd(long pmd, int index) {
        if (isMigration(pmd)) {
            // A migration entry keeps its PFN in the offset field.
            return pmd + ((long) index << OFFSET_SHIFT);
        }
        return pmd == NONE ? NONE : advance(pmd, index);
    }

    /** The protection of a present PTE. */
    public static Prot prot(long pte) {
        if ((pte & VALID) == 0) {
            return Prot.NONE;
        }
        return isWritable(pte) ? Prot.RW : Prot.RO;
    }

    /** Whether software allows writes. A clean PTE may still have RDONLY. */
    private static boolean isWritable(long pte) {
        return (pte & DBM) != 0;
    }

    /** Whether the PTE has the memory attribute that turns on tag checks. */
    public static boolean isTagged(long pte) {
        return (pte & ATTR_MASK) == ATTR_NORMAL_TAGGED;
    }

    /** Whether tags can be read through the PTE: valid, tagged, and open to user access. */
    public static boolean exposesTags(long pte) {
        return (pte & (VALID | USER)) == (VALID | USER) && isTagged(pte);
    }

    /** The PTE with the memory attribute of another ({@code PTE_ATTRINDX}). */
    public static long withAttrOf(long pte, long other) {
        return (pte & ~ATTR_MASK) | (other & ATTR_MASK);
    }

    // ---- dirty

    /** {@code pte_dirty}: software or hardware dirty. */
    public static boolean isDirty(long pte) {
        // Hardware records a write by clearing RDONLY in a writable PTE.
        boolean isHardwareDirty = (pte & (DBM | RDONLY)) == DBM;
        return (pte & DIRTY) != 0 || isHardwareDirty;
    }

    /** {@code pte_mkdirty}. Leaves the access flag unchanged, and clears {@code PTE_CONT}. */
    public static long mkDirty(long pte) {
        // A writable PTE becomes dirty for hardware too.
        long hardwareState = isWritable(pte) ? pte & ~RDONLY : pte;
        return (hardwareState | DIRTY) & ~CONT;
    }

    /** {@code pte_mkclean}. */
    public static long clean(long pte) {
        if (!isPresent(pte)) {
            return pte;
        }
        // Build a clean PTE from scratch, and copy over the bits that present() does not set.
        long rebuilt = present(pfn(pte), prot(pte), isTagged(pte), /* dirty= */ false);
        return withAccessFlagOf(rebuilt, pte) | (pte & (CONT | FAULT_ON_ACCESS));
    }

    /** {@code pte_wrprotect}. Preserves dirty and young, and clears {@code PTE_CONT}. */
    public static long wrprotect(long pte) {
        // Setting RDONLY erases the hardware dirty state, so that state moves to the software bit.
        long softwareDirty = isDirty(pte) ? DIRTY : 0;
        long readOnly = isWritable(pte) ? (pte & ~DBM) | RDONLY | softwareDirty : pte;
        return readOnly & ~CONT;
    }

    /** The hardware update of a writable PTE on a write: sets the access flag and clears RDONLY. */
    public static long hardwareDirty(long pte) {
        return isWritable(pte) ? mkYoung(pte) & ~RDONLY : pte;
    }

    /** Clears the hardware dirty state and keeps the software dirty bit. */
    public static long softwareOnly(long pte) {
        return pte | RDONLY;
    }

    /** Whether hardware can write without a fault or a PTE update. */
    public static boolean permits(long pte) {
        return isValid(pte) && (pte & RDONLY) == 0;
    }

    /** Normalises the dirty state so that equivalent PTEs are equal. Keeps {@code PTE_CONT}. */
    public static long canonical(long pte) {
        if (!isPresent(pte) || !isWritable(pte)) {
            return pte;
        }
        // A dirty writable PTE becomes dirty both in software (DIRTY set) and in hardware (RDONLY clear).
        return isDirty(pte) ? (pte | DIRTY) & ~RDONLY : pte | RDONLY;
    }

    // ---- access flag

    /** {@code pte_young}. The PTE must be present. */
    public static boolean isYoung(long pte) {
        return (pte & ACCESS_FLAG) != 0;
    }

    /** {@code pte_mkyoung}. */
    public static long mkYoung(long pte) {
        return pte | ACCESS_FLAG;
    }

    /** {@code pte_mkold}. The PTE must be present. */
    public static long mkOld(long pte) {
        return pte & ~ACCESS_FLAG;
    }

    /**
     * Returns the present PTE {@code pte}, made young if {@code other} is young, and dirty if {@code other} is dirty.
     * Keeps {@code PTE_CONT}.
     */
    public static long withFlagsOf(long pte, long other) {
        // mkDirty() clears CONT, so put that bit back.
        long withDirty = isDirty(other) ? mkDirty(pte) | (pte & CONT) : pte;
        return withDirty | (other & ACCESS_FLAG);
    }

    /** {@code youngPte} must be young. */
    private static long withAccessFlagOf(long youngPte, long other) {
        return isYoung(other) ? youngPte : mkOld(youngPte);
    }

    // ---- fault-on-access PTEs

    /**
     * {@code PAGE_FAULT_ON_ACCESS}: makes the PTE {@code PROT_NONE}, and marks it as <em>waiting</em>. On some machines
     * the kernel must reserve memory for a page's tags. The PTE waits for that, and an access meanwhile faults.
     */
    public static long waiting(long pte) {
        long inaccessible = present(pfn(pte), Prot.NONE, isTagged(pte), isDirty(pte));
        return FAULT_ON_ACCESS | withAccessFlagOf(inaccessible, pte);
    }

    /** {@code fault_on_access_pte}. */
    public static boolean isWaiting(long pte) {
        return isMapped(pte) && (pte & FAULT_ON_ACCESS) != 0;
    }

    // ---- contpte

    /** Whether the PTE is valid and has {@code PTE_CONT}. */
    public static boolean isCont(long pte) {
        return isValid(pte) && (pte & CONT) != 0;
    }

    /** {@code pte_mkcont}. */
    public static long withCont(long pte) {
        return pte | CONT;
    }

    /** {@code pte_mknoncont}. Leaves a swap or migration entry unchanged, since the bit lies in its offset field. */
    public static long withoutCont(long pte) {
        return isMapped(pte) ? pte & ~CONT : pte;
    }

    /** The present {@code pte}, with {@code PTE_CONT} if {@code other} has it. Linux's helpers keep that bit. */
    public static long withContOf(long pte, long other) {
        return isCont(other) ? pte | CONT : pte;
    }

    /** The bits that all PTEs of a contpte block must have in common, plus the PFN: drops young, dirty and CONT. */
    public static long common(long pte) {
        // Setting RDONLY removes the hardware dirty state.
        long oldAndSoftwareClean = withoutCont(pte) & ~(DIRTY | ACCESS_FLAG);
        return oldAndSoftwareClean | RDONLY;
    }

    // ---- comparisons for loops that handle a run of similar PTEs at once

    /**
     * The valid, {@code PROT_NONE}, special and contiguous bits. A loop compares them with those of a run's first PTE,
     * to find where the run ends.
     */
    public static long kind(long pte) {
        return pte & (VALID | PROT_NONE | SPECIAL | CONT);
    }

    /** Like {@link #kind}, plus the bits that {@link #exposesTags} tests. */
    public static long exposure(long pte) {
        return pte & (VALID | PROT_NONE | SPECIAL | CONT | ATTR_MASK | USER);
    }

    /** Whether {@code pte} is a swap entry on the same swap device as {@code swap}. */
    public static boolean isSwapLike(long pte, long swap) {
        long presenceAndType = VALID | PROT_NONE | (TYPE_MASK << TYPE_SHIFT);
        long differingBits = pte ^ swap;
        return (differingBits & presenceAndType) == 0 && pte != NONE;
    }

    // ---- the zero page

    /** A special PTE that maps the zero page, which is never writable. */
    public static long zero(boolean readable, boolean tagged) {
        return SPECIAL | present(Ids.pfn(0), readable ? Prot.RO : Prot.NONE, tagged, /* dirty= */ false);
    }

    /** Whether the PTE maps the shared zero page. */
    public static boolean isZero(long pte) {
        return isMapped(pte) && (pte & SPECIAL) != 0;
    }

    /** Whether two valid PTEs map the same page. The zero page is distinct from PFN 0. */
    public static boolean isSamePage(long first, long other) {
        return pfn(first) == pfn(other) && isZero(first) == isZero(other);
    }

    // ---- swap entries

    /** Builds a swap entry from a swap type, an offset in pages and the exclusive bit. */
    public static long swap(int type, int offset, boolean exclusive) {
        long typeBits = (long) type << TYPE_SHIFT;
        long offsetBits = (long) (offset + HEADER_PAGES) << OFFSET_SHIFT;
        return typeBits | offsetBits | (exclusive ? SWAP_EXCLUSIVE : 0);
    }

    /** Whether the PTE is a swap entry for a slot of a swap device. A migration entry is not. */
    public static boolean isSwap(long pte) {
        return pte != NONE && !isMapped(pte) && swapType(pte) < FIRST_RESERVED_TYPE;
    }

    /** Whether the page of a swap entry was exclusive ({@code pte_swp_exclusive}). */
    public static boolean swapExclusive(long pte) {
        return (pte & SWAP_EXCLUSIVE) != 0;
    }

    /** {@code pte_swp_clear_exclusive}. */
    public static long swapShared(long pte) {
        return pte & ~SWAP_EXCLUSIVE;
    }

    /** The type of a swap or migration entry. */
    public static int swapType(long pte) {
        return (int) ((pte >>> TYPE_SHIFT) & TYPE_MASK);
    }

    /** The offset of a swap entry in pages, not counting the swap header. */
    public static int swapOffset(long pte) {
        return (int) ((pte >>> OFFSET_SHIFT) & OFFSET_MASK) - HEADER_PAGES;
    }

    // ---- migration entries

    /**
     * Builds a migration entry.
     *
     * @param type {@link #MIGRATION_READ}, {@link #MIGRATION_READ_EXCLUSIVE} or {@link #MIGRATION_WRITE}
     * @param dirty whether the PTE that it replaces was dirty
     */
    public static long migration(@PfnNo int pfn, int type, boolean dirty) {
        long typeBits = (long) type << TYPE_SHIFT;
        long pfnBits = (long) pfn << OFFSET_SHIFT;
        return typeBits | pfnBits | (dirty ? MIGRATION_DIRTY : 0);
    }

    public static boolean isMigration(long pte) {
        return pte != NONE && !isMapped(pte) && swapType(pte) >= FIRST_RESERVED_TYPE;
    }

    /** The PFN of a migration entry. */
    public static @PfnNo int migrationPfn(long pte) {
        return Ids.pfn((int) ((pte >>> OFFSET_SHIFT) & PFN_MASK));
    }

    /** Whether a migration entry may be remapped writable. */
    public static boolean migrationWritable(long pte) {
        return swapType(pte) == MIGRATION_WRITE;
    }

    /** Whether the page of a migration entry was exclusive. Also true for a writable entry of a shmem page. */
    public static boolean migrationExclusive(long pte) {
        return swapType(pte) != MIGRATION_READ;
    }

    /** Whether the PTE that a migration entry replaces was dirty. */
    public static boolean migrationDirty(long pte) {
        return (pte & MIGRATION_DIRTY) != 0;
    }

    /** The migration entry, to be remapped read-only. */
    public static long migrationReadOnly(long pte) {
        // An anonymous page can have been writable only if it was exclusive, and it stays exclusive.
        int type = migrationWritable(pte) ? MIGRATION_READ_EXCLUSIVE : swapType(pte);
        return migration(migrationPfn(pte), type, migrationDirty(pte));
    }

    /** Makes a migration entry read-only and non-exclusive. */
    public static long migrationShared(long pte) {
        return migration(migrationPfn(pte), MIGRATION_READ, migrationDirty(pte));
    }

    // ---- self-check

    /**
     * Describes why the PTE is malformed, or returns an empty string. A PTE is well formed if decoding and encoding it
     * again gives the same value.
     */
    public static String malformed(long pte) {
        if (pte == NONE) {
            return "";
        }
        if (isMigration(pte)) {
            boolean wellFormed = pte == migration(migrationPfn(pte), swapType(pte), migrationDirty(pte));
            return wellFormed ? "" : "a migration entry has invalid bits set";
        }
        if (isZero(pte)) {
            boolean wellFormed = pte == zero(prot(pte) != Prot.NONE, isTagged(pte));
            return wellFormed ? "" : "a zero page PTE has invalid bits set";
        }
        if (!isPresent(pte)) {
            boolean wellFormed = pte == swap(swapType(pte), swapOffset(pte), swapExclusive(pte));
            return wellFormed ? "" : "a swap entry has invalid bits set";
        }
        if ((pte & ~PRESENT_FIELDS) != 0) {
            return "a present PTE has invalid bits set";
        }
        // Decoding loses two bits. FAULT_ON_ACCESS is legal only with PROT_NONE, so only then is it put back. CONT is
        // legal only in a valid PTE, so only then is it ignored. An illegal bit thus makes the comparison fail.
        long faultOnAccess = prot(pte) == Prot.NONE ? pte & FAULT_ON_ACCESS : 0;
        long rebuilt = present(pfn(pte), prot(pte), isTagged(pte), isDirty(pte));
        long reencoded = withAccessFlagOf(rebuilt, pte) | faultOnAccess;
        long withoutLegalCont = isCont(pte) ? withoutCont(pte) : pte;
        return withoutLegalCont == reencoded ? "" : "a present PTE's bits contradict each other";
    }
}
