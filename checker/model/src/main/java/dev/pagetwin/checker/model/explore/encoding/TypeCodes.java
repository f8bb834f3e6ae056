package dev.pagetwin.checker.model.explore.encoding;

/** The numbers by which {@link MachineEncoder} tells {@link MachineDecoder} the type of the value that follows. */
final class TypeCodes {
    static final int PTE_NONE = 0;
    static final int PTE_PRESENT = 1;
    static final int PTE_SWAP = 2;
    static final int PTE_MIGRATION = 3;
    static final int PTE_ZERO = 4;

    static final int CALL_SWAPPING_IN = 0;
    static final int CALL_RESERVING = 1;
    static final int CALL_PROTECTING = 2;
    static final int CALL_MOVING = 3;
    static final int CALL_FORKING = 4;
    static final int CALL_ZAPPING = 5;
    static final int CALL_COLLAPSING = 6;
    static final int CALL_COPYING = 7;
    static final int CALL_POKING = 8;
    static final int CALL_INSTALLING = 9;

    static final int FILE_HOLE = 0;
    static final int FILE_RESIDENT = 1;
    static final int FILE_SWAPPED = 2;

    private TypeCodes() {}
}
