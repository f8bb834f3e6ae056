package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.linux.kbuild.Build;
import dev.pagetwin.checker.linux.setup.Toolchain;
import dev.pagetwin.checker.linux.vm.Trace;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** What calls the functions of a built kernel, and whose address it takes. Macros hide nothing from this. */
final class References {
    private static final int PAGE_SHIFT = 12;

    /** A function, from its first instruction to that of the next symbol, as {@link Trace#instruction} counts. */
    static final class Node {
        /** Without the suffix of a copy that the compiler has made. */
        final String name;

        final int first;
        final int end;
        final Set<Node> callers = new LinkedHashSet<>();

        /** Its numbers in the table of system calls. */
        final Set<Integer> systemCalls = new HashSet<>();

        boolean addressTaken;

        private Node(String symbol, long start, long next) {
            name = symbol.replaceFirst("\\..*", "");
            first = Trace.instruction(start);
            end = first + (int) (next - start) / Integer.BYTES;
        }
    }

    private final NavigableMap<Long, Node> functions = new TreeMap<>();
    private long text;

    private References() {}

    /** Knows no function if the symbols cannot be read. */
    static References of(Build build, Toolchain tools) {
        References references = new References();
        NavigableMap<Long, String[]> symbols = new TreeMap<>();
        String listing = tools.run(
                        build.directory(),
                        "nm",
                        "--defined-only",
                        build.vmlinux().toString())
                .out();
        for (String line : listing.split("\n")) {
            String[] row = line.split(" ");
            if (row.length == 3 && row[0].startsWith("ffff")) {
                long address = Long.parseUnsignedLong(row[0], 16);
                // The linker's labels, which begin with an underscore, give way to a function at the same place.
                symbols.merge(address, row, (one, other) -> other[2].startsWith("_") ? one : other);
                references.text = row[2].equals("_text") ? address : references.text;
            }
        }
        if (references.text != 0) {
            references.read(symbols, ByteBuffer.wrap(build.imageBytes()).order(ByteOrder.LITTLE_ENDIAN));
        }
        return references;
    }

    private void read(NavigableMap<Long, String[]> symbols, ByteBuffer image) {
        symbols.forEach((start, row) -> {
            Long next = symbols.higherKey(start);
            long end = Math.min(text + image.limit(), next == null ? Long.MAX_VALUE : next);
            if (row[1].matches("[tTwW]") && text <= start && start < end) {
                functions.put(start, new Node(row[2], start, end));
            }
        });
        functions.forEach((start, function) -> decode(function, start, image));
        for (int at = 0; at + Long.BYTES <= image.limit(); at += Long.BYTES) {
            Node target = functions.get(image.getLong(at));
            Map.Entry<Long, String[]> table = target == null ? null : symbols.floorEntry(text + at);
            if (target != null && table != null && table.getValue()[2].equals("sys_call_table")) {
                target.systemCalls.add((int) (text + at - table.getKey()) / Long.BYTES);
            } else if (target != null) {
                target.addressTaken = true;
            }
        }
    }

    private void decode(Node function, long start, ByteBuffer image) {
        Set<Long> pages = new HashSet<>();
        Set<Integer> offsets = new HashSet<>();
        for (long pc = start;
                pc < start + (long) Integer.BYTES * (function.end - function.first);
                pc += Integer.BYTES) {
            int word = image.getInt((int) (pc - text));
            long distance = word << 8 >> 13 << 2 | word >> 29 & 3;
            if ((word & 0x7c000000) == 0x14000000) { // B, BL
                at(Trace.instruction(pc) + (word << 6 >> 6))
                        .filter(callee -> callee != function)
                        .ifPresent(callee -> callee.callers.add(function));
            } else if ((word & 0x9f000000) == 0x10000000) { // ADR
                take(pc + distance, function);
            } else if ((word & 0x9f000000) == 0x90000000) { // ADRP
                pages.add((pc >> PAGE_SHIFT) + distance << PAGE_SHIFT);
            } else if ((word & 0xffc00000) == 0x91000000) { // ADD
                offsets.add(word >> 10 & 0xfff);
            }
        }
        // Pairing each with each spares following registers, and errs towards reachable.
        pages.forEach(page -> offsets.forEach(offset -> take(page + offset, function)));
    }

    private void take(long address, Node user) {
        Node function = functions.get(address);
        if (function != null && function != user) {
            function.addressTaken = true;
        }
    }

    /** The function that has an instruction. */
    Optional<Node> at(int instruction) {
        long address = text + (long) Integer.BYTES * (instruction - Trace.instruction(text));
        Map.Entry<Long, Node> entry = functions.floorEntry(address);
        return entry == null || instruction >= entry.getValue().end ? Optional.empty() : Optional.of(entry.getValue());
    }
}
