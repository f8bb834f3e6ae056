package dev.pagetwin.impl.arch.mte.store;

/**
 * Where {@link SpillingTagStore} keeps a record. A location is a long, so that a {@link SlotIndex} can hold it. Its low
 * two bits say whether the record is in memory, in the file or in both. The other bits give the record's position: in
 * the file if it is there, and otherwise in the {@link SpillQueue}.
 */
final class RecordLocation {
    static final long ABSENT = 0;

    private static final int KIND_BITS = 2;
    private static final int KIND_MASK = (1 << KIND_BITS) - 1;
    private static final int MEMORY_ONLY = 1;
    private static final int FILE_ONLY = 2;
    private static final int BOTH = 3;

    private RecordLocation() {}

    static long memoryOnly(long queuePosition) {
        return (queuePosition << KIND_BITS) | MEMORY_ONLY;
    }

    static long fileOnly(long filePosition) {
        return (filePosition << KIND_BITS) | FILE_ONLY;
    }

    static long fileAndMemory(long filePosition) {
        return (filePosition << KIND_BITS) | BOTH;
    }

    static boolean isMemoryOnly(long location) {
        return (location & KIND_MASK) == MEMORY_ONLY;
    }

    static boolean isFileOnly(long location) {
        return (location & KIND_MASK) == FILE_ONLY;
    }

    static boolean isFileAndMemory(long location) {
        return (location & KIND_MASK) == BOTH;
    }

    /** The position in the queue if {@link #isMemoryOnly}, and otherwise the position in the file. */
    static long position(long location) {
        return location >>> KIND_BITS;
    }
}
