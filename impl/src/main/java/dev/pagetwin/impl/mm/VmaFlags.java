package dev.pagetwin.impl.mm;

import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;

/**
 * Packs the attributes of a VMA ({@code vm_flags}) into one byte. The model has no VMA objects: it stores such a byte
 * for each virtual page.
 */
public final class VmaFlags {
    public static final byte NONE = 0;

    /** Bit 0 is set in every VMA, so that the flags of a VMA never equal {@link #NONE}. */
    private static final int MAPPED = 1;

    // Bits 1 and 2 hold the protection, as the ordinal of a Prot.
    private static final int PROT_SHIFT = 1;
    private static final int PROT_MASK = 3;
    private static final Prot[] PROTS = Prot.values();

    // Bits 3 to 7 are VM_MTE (the VMA has memory tags), VM_SHARED, VM_LOCKED, VM_DONTCOPY and VM_WIPEONFORK.
    private static final int MTE = 1 << 3;
    private static final int SHARED = 1 << 4;
    private static final int LOCKED = 1 << 5;
    private static final int DONTCOPY = 1 << 6;
    private static final int WIPEONFORK = 1 << 7;

    private VmaFlags() {}

    public static byte of(Prot prot, boolean mte) {
        return (byte) (MAPPED | (prot.ordinal() << PROT_SHIFT) | (mte ? MTE : 0));
    }

    public static byte shared(Prot prot, boolean mte) {
        return (byte) (of(prot, mte) | SHARED);
    }

    /** Replaces the protection and {@code VM_MTE}, keeping the other flags. */
    public static byte changed(byte flags, Prot prot, boolean mte) {
        return (byte) (of(prot, mte) | (flags & (SHARED | LOCKED | DONTCOPY | WIPEONFORK)));
    }

    public static byte locked(byte flags, boolean value) {
        return (byte) (value ? flags | LOCKED : flags & ~LOCKED);
    }

    public static boolean locked(byte flags) {
        return (flags & LOCKED) != 0;
    }

    public static byte advised(byte flags, ForkAdvice advice) {
        return (byte)
                switch (advice) {
                    case DONTFORK -> flags | DONTCOPY;
                    case DOFORK -> flags & ~DONTCOPY;
                    case WIPEONFORK -> flags | WIPEONFORK;
                    case KEEPONFORK -> flags & ~WIPEONFORK;
                };
    }

    public static boolean dontCopy(byte flags) {
        return (flags & DONTCOPY) != 0;
    }

    public static boolean wipeOnFork(byte flags) {
        return (flags & WIPEONFORK) != 0;
    }

    /** Whether fork copies the VMA's PTEs to the child ({@code dup_mmap}, {@code vma_needs_copy}). */
    public static boolean copied(byte flags) {
        return (flags & (SHARED | DONTCOPY | WIPEONFORK)) == 0;
    }

    /** Whether the page lies in a VMA. This says nothing about its PTE. */
    public static boolean mapped(byte flags) {
        return (flags & MAPPED) != 0;
    }

    public static Prot prot(byte flags) {
        return PROTS[(flags >> PROT_SHIFT) & PROT_MASK];
    }

    public static boolean shared(byte flags) {
        return (flags & SHARED) != 0;
    }

    public static boolean mte(byte flags) {
        return (flags & MTE) != 0;
    }
}
