package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Turns the addresses of a kernel's code into function names, with the kernel's symbol table. */
final class Symbols {
    private static final int ADDRESS_DIGITS = 16;

    /** The name of each symbol, by its start address. */
    private final NavigableMap<Long, String> names = new TreeMap<>();

    /** Parses the text of {@code /proc/kallsyms}, which may be empty. */
    Symbols(String kallsyms) {
        for (String line : kallsyms.lines().toList()) {
            // A line has the address, the type and the name, as in "ffff800080010000 T _stext".
            String[] words = line.replace('\t', ' ').split(" ");
            if (words.length > 2
                    && words[0].length() == ADDRESS_DIGITS
                    && words[0].chars().allMatch(HexFormat::isHexDigit)) {
                names.put(Long.parseUnsignedLong(words[0], 16), words[2]);
            }
        }
    }

    /** Describes a stack frame as {@code function+0xoffset}, or as the bare address if no symbol covers it. */
    String frame(long address) {
        // Kernel addresses have the top bit set.
        boolean inKernel = address < 0;
        Map.Entry<Long, String> symbol = inKernel ? names.floorEntry(address) : null;
        return symbol == null
                ? "0x" + Long.toHexString(address)
                : symbol.getValue() + "+0x" + Long.toHexString(address - symbol.getKey());
    }

    /**
     * Returns the function at an address, without offset or compiler suffix: {@code foo.isra.0+0x1c} gives {@code foo}.
     */
    String function(long address) {
        return frame(address).replaceFirst("[.+].*", "");
    }

    /**
     * Returns all functions, sorted by the number of their first instruction. Each ends where the next symbol starts.
     */
    List<KernelFunction> functions() {
        List<KernelFunction> functions = new ArrayList<>();
        names.forEach((start, name) -> {
            Long end = names.higherKey(start);
            // Trace.instructionNumber() numbers an instruction by its address divided by 4, cut to 24 bits. Leave out a
            // symbol that is empty, or within which these numbers wrap around.
            if (end != null && Trace.instructionNumber(start) < Trace.instructionNumber(end)) {
                String withoutSuffix = name.split("\\.", 2)[0];
                functions.add(new KernelFunction(
                        withoutSuffix, Trace.instructionNumber(start), Trace.instructionNumber(end)));
            }
        });
        functions.sort(Comparator.comparingInt(KernelFunction::start));
        return functions;
    }

    /** A line for each frame, as in the kernel's reports. */
    String stack(long[] addresses) {
        return LongStream.of(addresses)
                .mapToObj(address -> " " + frame(address) + "\n")
                .collect(Collectors.joining());
    }
}
