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
 * The call graph of a built kernel, from which coverage tells that code is unreachable. For each function it knows the
 * direct callers, the system calls that it implements, and whether its address is taken.
 *
 * <p>The graph is decoded from the Image and its symbols, not from the source, so it also has the calls that macros
 * make. An address counts as taken if the Image stores it as a pointer, or if another function computes it.
 */
public final class KernelCallGraph {

    /**
     * A function. It extends from instruction {@code first} up to {@code end}, where the next symbol begins.
     * Instructions are numbered by {@link Trace#instruction}.
     */
    public static final class Node {
        /** The name, without a suffix such as {@code .constprop.0} that the compiler gives to a specialised copy. */
        public final String name;

        public final int first;
        public final int end;
        public final Set<Node> callers = new LinkedHashSet<>();

        /** The function's numbers in the table of system calls. */
        public final Set<Integer> systemCalls = new HashSet<>();

        /** Whether the function may be called through a pointer. */
        public boolean addressTaken;

        private Node(String symbol, long start, long next) {
            name = symbol.replaceFirst("\\..*", "");
            first = Trace.instruction(start);
            end = first + (int) (next - start) / A64.INSTRUCTION_BYTES;
        }
    }

    /** The functions by their start addresses. */
    private final NavigableMap<Long, Node> functions = new TreeMap<>();

    /** The address of the start of the Image. */
    private long imageStart;

    private KernelCallGraph() {}

    /**
     * Decodes a kernel. The result has no functions if no symbol marks the start of the Image.
     *
     * @throws dev.pagetwin.checker.common.host.SetupException if {@code nm} cannot list the symbols
     */
    public static KernelCallGraph of(Build build, Toolchain tools) {
        KernelCallGraph references = new KernelCallGraph();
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
            symbols.merge(
                    symbol.address(), symbol, (earlier, later) -> later.name().startsWith("_") ? earlier : later);
            if (symbol.name().equals(ElfSymbol.IMAGE_START)) {
                references.imageStart = symbol.address();
            }
        }
        boolean foundImageStart = references.imageStart != 0;
        if (foundImageStart) {
            references.addFunctionsAndReferences(
                    symbols, ByteBuffer.wrap(build.imageBytes()).order(ByteOrder.LITTLE_ENDIAN));
        }
        return references;
    }

    /** Makes a node for each code symbol in the Image, and then finds the references to them. */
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

    /** Notes each function whose address is stored in the Image: in the table of system calls, or elsewhere. */
    private void findPointers(NavigableMap<Long, ElfSymbol> symbols, ByteBuffer image) {
        for (int offset = 0; offset + Long.BYTES <= image.limit(); offset += Long.BYTES) {
            Node target = functions.get(image.getLong(offset));
            if (target == null) {
                continue;
            }
            Map.Entry<Long, ElfSymbol> table = symbols.floorEntry(imageStart + offset);
            if (table != null && table.getValue().name().equals("sys_call_table")) {
                int offsetInTable = (int) (imageStart + offset - table.getKey());
                target.systemCalls.add(offsetInTable / Long.BYTES);
            } else {
                target.addressTaken = true;
            }
        }
    }

    /** Notes what a function calls, and which addresses it computes. */
    private void findCallsAndAddresses(Node function, long start, ByteBuffer image) {
        Set<Long> pages = new HashSet<>();
        Set<Integer> offsets = new HashSet<>();
        long end = start + (long) A64.INSTRUCTION_BYTES * (function.end - function.first);
        for (long pc = start; pc < end; pc += A64.INSTRUCTION_BYTES) {
            int word = image.getInt((int) (pc - imageStart));
            if (A64.isDirectBranch(word)) {
                Node callee =
                        at(Trace.instruction(pc) + A64.branchDistance(word)).orElse(null);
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
        // Code computes an address as a page (ADRP) plus an offset (ADD). We do not track registers, and try every
        // pair. A false pair can only make a function seem reachable.
        pages.forEach(page -> offsets.forEach(offset -> noteAddressTaken(page + offset, function)));
    }

    private void noteAddressTaken(long address, Node user) {
        Node function = functions.get(address);
        if (function != null && function != user) {
            function.addressTaken = true;
        }
    }

    /** Returns the function that contains an instruction, if there is one. */
    public Optional<Node> at(int instruction) {
        long address = imageStart + (long) A64.INSTRUCTION_BYTES * (instruction - Trace.instruction(imageStart));
        Map.Entry<Long, Node> entry = functions.floorEntry(address);
        return entry == null || instruction >= entry.getValue().end ? Optional.empty() : Optional.of(entry.getValue());
    }
}
