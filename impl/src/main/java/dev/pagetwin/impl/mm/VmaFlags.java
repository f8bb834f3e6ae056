package dev.pagetwin.impl.mm;

import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;

/** The attributes of a VMA ({@code vm_flags}), one byte for each of its pages; 0 where there is no VMA. */
public final class VmaFlags {
    public static final byte NONE = 0;

    private static final int MAPPED = 1;
    private static final int PROT_SHIFT = 1;
    private static final int PROT_MASK = 3;
    private static final Prot[] PROTS = Prot.values();
    private static final int MTE = 1 << 3;
    private static final int SHARED = 1 << 4;
    private static final int LOCKED = 1 << 5;
    private static final int DONTCOPY = 1 << 6;
    private static final int WIPEONFORK = 1 << 7;

    private VmaFlags() {}

    /** The flags of a private VMA. */
    public static byte of(Prot prot, boolean mte) {
        return (byte) (MAPPED | prot.ordinal() << PROT_SHIFT | (mte ? MTE : 0));
    }

    /** The flags of a shared shmem VMA. */
    public static byte shared(Prot prot, boolean mte) {
        return (byte) (of(prot, mte) | SHARED);
    }

    /** Replaces the protection and {@code VM_MTE}, keeping the other flags. */
    public static byte changed(byte flags, Prot prot, boolean mte) {
        return (byte) (of(prot, mte) | (flags & (SHARED | LOCKED | DONTCOPY | WIPEONFORK)));
    }

    /** Sets or clears {@code VM_LOCKED}. */
    public static byte locked(byte flags, boolean value) {
        return (byte) (value ? flags | LOCKED : flags & ~LOCKED);
    }

    public static boolean locked(byte flags) {
        return (flags & LOCKED) != 0;
    }

    /** Applies fork-related {@code madvise} advice. */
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

    /** Whether fork copies PTEs ({@code dup_mmap}, {@code vma_needs_copy}). */
    public static boolean copied(byte flags) {
        return (flags & (SHARED | DONTCOPY | WIPEONFORK)) == 0;
    }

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
