package dev.pagetwin.checker.linux.series.reuse;

import java.nio.ByteBuffer;

/** Checks the start of a DWARF unit, which is the same in {@code .debug_info} and in {@code .debug_line}. */
final class DwarfUnit {
    private static final int DWARF_VERSION = 5;
    private static final int VERSION_OFFSET = 4;

    private DwarfUnit() {}

    static void requireOnlyOneIn(ByteBuffer section) throws MustCompile {
        // A unit starts with its length, which does not count that field itself.
        if (section.getInt(0) != section.limit() - Integer.BYTES || section.getChar(VERSION_OFFSET) != DWARF_VERSION) {
            throw new MustCompile("the debug information is not one unit of DWARF 5");
        }
    }
}
