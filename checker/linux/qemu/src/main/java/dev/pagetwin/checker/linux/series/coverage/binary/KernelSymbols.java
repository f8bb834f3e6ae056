package dev.pagetwin.checker.linux.series.coverage.binary;

import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** The functions of a built kernel, with their addresses as nm lists them. nm runs on the first query. */
public final class KernelSymbols {
    /**
     * {@code size} is the distance in bytes to the next code symbol, like the 0x80 in a trace's
     * {@code try_to_unmap+0x1c/0x80}.
     */
    public record FunctionRange(long address, long size) {
        public long end() {
            return address + size;
        }
    }

    private final Build build;
    private final Toolchain tools;

    private final Map<String, List<FunctionRange>> symbolsByName = new HashMap<>();

    public KernelSymbols(Build build, Toolchain tools) {
        this.build = build;
        this.tools = tools;
    }

    /** Several static functions may have the same name. */
    public List<FunctionRange> named(String name) {
        return symbols().getOrDefault(name, List.of());
    }

    public List<FunctionRange> functions() {
        return symbols().values().stream().flatMap(List::stream).toList();
    }

    /** The inverse of {@link Trace#instructionNumber}. */
    public long addressOf(int instruction) {
        long imageStart = imageStart();
        int instructionsFromStart = instruction - Trace.instructionNumber(imageStart);
        return imageStart + (long) A64.INSTRUCTION_BYTES * instructionsFromStart;
    }

    /** 0 if vmlinux has no symbol for it. */
    public long imageStart() {
        List<FunctionRange> start = symbols().get(ElfSymbol.IMAGE_START);
        return start == null ? 0 : start.get(0).address;
    }

    private Map<String, List<FunctionRange>> symbols() {
        if (!symbolsByName.isEmpty()) {
            return symbolsByName;
        }
        String listing = tools.run(
                        build.directory(),
                        "nm",
                        "--defined-only",
                        build.vmlinux().toString())
                .outputOrThrow("nm: ");
        List<ElfSymbol> code =
                ElfSymbol.parse(listing).stream().filter(ElfSymbol::isCode).toList();
        TreeSet<Long> starts = new TreeSet<>();
        code.forEach(symbol -> starts.add(symbol.address()));
        for (ElfSymbol symbol : code) {
            Long next = starts.higher(symbol.address());
            long size = next == null ? 0 : next - symbol.address();
            symbolsByName
                    .computeIfAbsent(symbol.name(), _ -> new ArrayList<>())
                    .add(new FunctionRange(symbol.address(), size));
        }
        return symbolsByName;
    }
}
