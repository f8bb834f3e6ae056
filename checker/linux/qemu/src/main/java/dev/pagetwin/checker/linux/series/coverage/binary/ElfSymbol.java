package dev.pagetwin.checker.linux.series.coverage.binary;

import java.util.ArrayList;
import java.util.List;

/** A symbol of vmlinux. It {@code isCode} if it is in a text section, or weak. */
record ElfSymbol(long address, boolean isCode, String name) {
    static final String IMAGE_START = "_text";

    /** Parses the output of {@code nm --defined-only}, whose lines are like {@code ffff800080000000 T _text}. */
    static List<ElfSymbol> parse(String listing) {
        List<ElfSymbol> symbols = new ArrayList<>();
        for (String line : listing.split("\n")) {
            String[] columns = line.split(" ");
            if (columns.length == 3) {
                long address = Long.parseUnsignedLong(columns[0], 16);
                boolean isCode = "tTwW".contains(columns[1]);
                symbols.add(new ElfSymbol(address, isCode, /* name= */ columns[2]));
            }
        }
        return symbols;
    }

    /** False for an absolute symbol, whose value is only a number. */
    boolean hasKernelAddress() {
        return address >> 48 == -1;
    }
}
