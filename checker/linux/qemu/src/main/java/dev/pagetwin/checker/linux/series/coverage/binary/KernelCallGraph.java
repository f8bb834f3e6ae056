package dev.pagetwin.checker.linux.series.coverage.binary;

import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The call graph of a built kernel. It is decoded from the Image, so it also has the calls that macros hide. An address
 * is taken if the Image stores it outside the table of system calls, or if another function computes it.
 */
public final class KernelCallGraph {
    private static final long R_AARCH64_RELATIVE = 1027;

    /** A function, from the instruction number {@code first} up to {@code end}, where the next symbol begins. */
    public static final class Node {
        /** The name, without a suffix such as {@code .constprop.0} that the compiler gives to a specialised copy. */
        public final String name;

        public final int first;
        public final int end;
        public final Set<Node> callers = new LinkedHashSet<>();

        public final Set<Integer> systemCalls = new HashSet<>();

        public boolean addressTaken;

        private Node(String symbol, long startAddress, long endAddress) {
            name = symbol.replaceFirst("\\..*", "");
            first = Trace.instructionNumber(startAddress);
            end = first + (int) (endAddress - startAddress) / A64.INSTRUCTION_BYTES;
        }
    }

    private final NavigableMap<Long, Node> functions = new TreeMap<>();

    /** 0 if no symbol marks the start of the Image. */
    private long imageStart;

    private KernelCallGraph() {}

    /**
     * The result has no functions if no symbol marks the start of the Image.
     *
     * @throws dev.pagetwin.checker.common.host.SetupException if {@code nm} cannot list the symbols
     */
    public static KernelCallGraph of(Build build, Toolchain tools) {
        KernelCallGraph graph = new KernelCallGraph();
        NavigableMap<Long, ElfSymbol> symbols = new TreeMap<>();
        String listing = tools.run(
                        build.directory(),
                        "nm",
                        "--defined-only",
                        build.vmlinux().toString())
                .outputOrThrow("nm: ");
        for (ElfSymbol symbol : ElfSymbol.parse(listing)) {
            if (!symbol.hasKernelAddress()) {
                continue;
            }
            // Several symbols may share an address. A name with a leading underscore is usually a label of the linker,
            // so it does not replace an earlier symbol.
            boolean looksLikeLinkerLabel = symbol.name().startsWith("_");
            if (!looksLikeLinkerLabel || !symbols.containsKey(symbol.address())) {
                symbols.put(symbol.address(), symbol);
            }
            if (symbol.name().equals(ElfSymbol.IMAGE_START)) {
                graph.imageStart = symbol.address();
            }
        }
        boolean foundImageStart = graph.imageStart != 0;
        if (foundImageStart) {
            graph.addFunctionsAndReferences(
                    symbols, ByteBuffer.wrap(build.imageBytes()).order(ByteOrder.LITTLE_ENDIAN));
        }
        return graph;
    }

    private void addFunctionsAndReferences(NavigableMap<Long, ElfSymbol> symbols, ByteBuffer image) {
        symbols.forEach((start, symbol) -> {
            Long next = symbols.higherKey(start);
            long end = Math.min(imageStart + image.limit(), next == null ? Long.MAX_VALUE : next);
            if (symbol.isCode() && imageStart <= start && start < end) {
                functions.put(start, new Node(symbol.name(), start, end));
            }
        });
        functions.forEach((start, function) -> findCallsAndAddresses(function, start, image));
        findPointers(symbols, image);
    }

    private void findPointers(NavigableMap<Long, ElfSymbol> symbols, ByteBuffer image) {
        for (int offset = 0; offset + Long.BYTES <= image.limit(); offset += Long.BYTES) {
            Node target = functions.get(image.getLong(offset));
            if (target == null) {
                continue;
            }
            long pointer = addressOfPointer(image, offset);
            // The last symbol at or before the pointer names the variable or table that contains the pointer.
            Map.Entry<Long, ElfSymbol> container = symbols.floorEntry(pointer);
            if (container != null && container.getValue().name().equals("sys_call_table")) {
                int offsetInTable = (int) (pointer - container.getKey());
                target.systemCalls.add(offsetInTable / Long.BYTES);
            } else {
                target.addressTaken = true;
            }
        }
    }

    /**
     * A relocatable Image has a pointer's value only as the addend of an {@code Elf64_Rela}, after the pointer's
     * address and the type of the relocation.
     */
    private long addressOfPointer(ByteBuffer image, int offset) {
        if (offset >= 2 * Long.BYTES && image.getLong(offset - Long.BYTES) == R_AARCH64_RELATIVE) {
            long relocated = image.getLong(offset - 2 * Long.BYTES);
            if (imageStart <= relocated && relocated < imageStart + image.limit()) {
                return relocated;
            }
        }
        return imageStart + offset;
    }

    private void findCallsAndAddresses(Node function, long start, ByteBuffer image) {
        // Code computes an address in two instructions: ADRP gives its page, and ADD adds its offset in that page.
        Set<Long> pages = new HashSet<>();
        Set<Integer> offsets = new HashSet<>();
        long end = start + (long) A64.INSTRUCTION_BYTES * (function.end - function.first);
        for (long pc = start; pc < end; pc += A64.INSTRUCTION_BYTES) {
            int word = image.getInt((int) (pc - imageStart));
            if (A64.isDirectBranch(word)) {
                Node callee = at(Trace.instructionNumber(pc) + A64.branchDistance(word))
                        .orElse(null);
                if (callee != null && callee != function) {
                    callee.callers.add(function);
                }
            } else if (A64.isAdr(word)) {
                noteAddressTaken(A64.adrTarget(word, pc), function);
            } else if (A64.isAdrp(word)) {
                pages.add(A64.adrpTarget(word, pc));
            } else if (A64.isAddImmediate(word)) {
                offsets.add(A64.addImmediate(word));
            }
        }
        // We do not track registers, so we combine each page with each offset. A wrong combination may mark an
        // unreachable function as reachable, but never the reverse.
        pages.forEach(page -> offsets.forEach(offset -> noteAddressTaken(page + offset, function)));
    }

    private void noteAddressTaken(long address, Node user) {
        Node function = functions.get(address);
        if (function != null && function != user) {
            function.addressTaken = true;
        }
    }

    public Optional<Node> at(int instruction) {
        Map.Entry<Long, Node> atOrBefore = functions.floorEntry(addressOf(instruction));
        if (atOrBefore == null) {
            return Optional.empty();
        }
        Node function = atOrBefore.getValue();
        return instruction < function.end ? Optional.of(function) : Optional.empty();
    }

    /**
     * An instruction's number lacks the upper bits of its address, so the address is counted from the Image's start.
     */
    private long addressOf(int instruction) {
        int instructionsFromStart = instruction - Trace.instructionNumber(imageStart);
        return imageStart + (long) A64.INSTRUCTION_BYTES * instructionsFromStart;
    }
}
