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

final class Symbols {
    private static final int ADDRESS_DIGITS = 16;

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

    String frame(long address) {
        // Kernel addresses have the top bit set.
        boolean inKernel = address < 0;
        Map.Entry<Long, String> symbol = inKernel ? names.floorEntry(address) : null;
        return symbol == null
                ? "0x" + Long.toHexString(address)
                : symbol.getValue() + "+0x" + Long.toHexString(address - symbol.getKey());
    }

    String function(long address) {
        return frame(address).replaceFirst("[.+].*", "");
    }

    /** Sorted by first instruction. Each function ends where the next symbol starts. */
    List<KernelFunction> functions() {
        List<KernelFunction> functions = new ArrayList<>();
        names.forEach((start, name) -> {
            Long end = names.higherKey(start);
            // Leave out a symbol that is empty, or within which the 24-bit instruction numbers wrap around.
            if (end != null && Trace.instructionNumber(start) < Trace.instructionNumber(end)) {
                String withoutSuffix = name.split("\\.", 2)[0];
                functions.add(new KernelFunction(
                        withoutSuffix, Trace.instructionNumber(start), Trace.instructionNumber(end)));
            }
        });
        functions.sort(Comparator.comparingInt(KernelFunction::start));
        return functions;
    }

    String stack(long[] addresses) {
        return LongStream.of(addresses)
                .mapToObj(address -> " " + frame(address) + "\n")
                .collect(Collectors.joining());
    }
}
