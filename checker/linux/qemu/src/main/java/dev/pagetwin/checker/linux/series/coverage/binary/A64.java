package dev.pagetwin.checker.linux.series.coverage.binary;

/**
 * Decodes the few arm64 instructions that branch or compute an address, as in the Arm Architecture Reference Manual.
 */
public final class A64 {
    public static final int INSTRUCTION_BYTES = 4;
    /** ADRP counts in pages of 4 KiB. */
    private static final int ADRP_SHIFT = 12;

    private A64() {}

    /** Whether an instruction is B or BL. */
    static boolean isDirectBranch(int word) {
        return (word & 0x7c000000) == 0x14000000;
    }

    /** Whether an instruction is B.cond, CBZ, CBNZ, TBZ or TBNZ. */
    public static boolean isConditionalBranch(int word) {
        boolean isBCond = (word & 0xff000010) == 0x54000000;
        boolean isCompareOrTestAndBranch = (word & 0x7c000000) == 0x34000000;
        return isBCond || isCompareOrTestAndBranch;
    }

    static boolean isAdr(int word) {
        return (word & 0x9f000000) == 0x10000000;
    }

    static boolean isAdrp(int word) {
        return (word & 0x9f000000) == 0x90000000;
    }

    /** Whether an instruction is a 64-bit ADD of an unshifted immediate. */
    static boolean isAddImmediate(int word) {
        return (word & 0xffc00000) == 0x91000000;
    }

    /** In instructions; negative for a backward branch. */
    static int branchDistance(int word) {
        return signedField(word, /* lowestBit= */ 0, /* width= */ 26);
    }

    static long adrTarget(int word, long pc) {
        return pc + adrImmediate(word);
    }

    static long adrpTarget(int word, long pc) {
        return ((pc >> ADRP_SHIFT) + adrImmediate(word)) << ADRP_SHIFT;
    }

    static int addImmediate(int word) {
        return field(word, /* lowestBit= */ 10, /* width= */ 12);
    }

    /** Joins the two parts of the immediate of ADR and ADRP: immhi in bits 5 to 23, and immlo in bits 29 and 30. */
    private static int adrImmediate(int word) {
        int immhi = signedField(word, /* lowestBit= */ 5, /* width= */ 19);
        int immlo = field(word, /* lowestBit= */ 29, /* width= */ 2);
        return immhi << 2 | immlo;
    }

    private static int field(int word, int lowestBit, int width) {
        return (word >> lowestBit) & ((1 << width) - 1);
    }

    private static int signedField(int word, int lowestBit, int width) {
        int fieldAtTop = word << (Integer.SIZE - lowestBit - width);
        return fieldAtTop >> (Integer.SIZE - width);
    }
}
