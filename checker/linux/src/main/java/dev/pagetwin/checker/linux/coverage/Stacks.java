package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.kbuild.Build;
import dev.pagetwin.checker.linux.setup.Toolchain;
import dev.pagetwin.checker.linux.vm.Trace;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Finds the source of instructions, and adds file and line to the frames of a kernel's report, such as {@code unuse_pte+0x1c/0x2a0}. */
public final class Stacks {
    private static final Pattern FRAME = Pattern.compile("(?m)^(?<prefix>(?:\\[[^]\n]*])? *(?:(?<register>pc|lr) : )?)"
            + "(?<frame>(?<symbol>[A-Za-z_][\\w.]*)\\+0x(?<offset>\\p{XDigit}{1,8})"
            + "(?:/0x(?<size>\\p{XDigit}{1,8}))?)(?: \\(\\w+\\))?$");
    private static final Pattern PC = Pattern.compile("pc : (\\S+)");
    private static final int INSTRUCTION_BYTES = 4;

    /** They must fit on a command line. */
    private static final int ADDRESSES_PER_RUN = 20_000;

    /** {@code size} reaches to the next symbol, as in kallsyms. */
    private record Symbol(long address, long size) {}

    private record Source(String function, String place) {}

    private final Build build;
    private final Toolchain tools;
    private final Map<String, List<Symbol>> symbols = new HashMap<>();

    /** {@code build} is the kernel that printed the reports. */
    public Stacks(Build build, Toolchain tools) {
        this.build = build;
        this.tools = tools;
    }

    /** Inlined functions get lines of their own. A frame that cannot be told from another stays as it is. */
    public String withLines(String report) {
        Set<String> exact = PC.matcher(report)
                .results()
                .map(match -> String.valueOf(match.group(1)))
                .collect(Collectors.toSet());
        try {
            Map<Integer, Long> addresses = new HashMap<>();
            for (Matcher frame = FRAME.matcher(report); frame.find(); ) {
                List<Symbol> candidates = candidates(frame);
                if (candidates.size() == 1) {
                    // Any other frame is a return address, which may belong to the line after the call.
                    int back = exact.contains(String.valueOf(frame.group("frame")))
                                    || frame.group().endsWith(" (P)")
                            ? 0
                            : INSTRUCTION_BYTES;
                    addresses.put(frame.start(), candidates.get(0).address + hex(frame, "offset") - back);
                }
            }
            Map<Long, List<Source>> sources = addresses.isEmpty() ? Map.of() : sources(Set.copyOf(addresses.values()));
            return FRAME.matcher(report)
                    .replaceAll(frame -> Matcher.quoteReplacement(annotate(
                            frame, sources.getOrDefault(addresses.getOrDefault(frame.start(), 0L), List.of()))));
        } catch (SetupException e) {
            // The failure matters more than its line numbers.
            return report + "\nno line numbers: " + e.getMessage();
        }
    }

    /**
     * The conditional branches in the functions that have one of some instructions, all numbered as by {@link
     * Trace#instruction}. Each comes with its place, such as {@code mm/rmap.c:12}, and those where it was inlined.
     */
    Map<Integer, List<String>> branchesNear(BitSet instructions) {
        ByteBuffer image = ByteBuffer.wrap(build.imageBytes()).order(ByteOrder.LITTLE_ENDIAN);
        long text = symbols().getOrDefault("_text", List.of(new Symbol(0, 0))).get(0).address;
        List<Long> branches = symbols().values().stream()
                .flatMap(List::stream)
                .filter(one -> 0 <= one.address - text && one.address - text + one.size <= image.limit())
                .filter(one -> !instructions
                        .get(Trace.instruction(one.address), Trace.instruction(one.address + one.size))
                        .isEmpty())
                .flatMapToLong(one ->
                        LongStream.range(0, one.size / INSTRUCTION_BYTES).map(i -> one.address + i * INSTRUCTION_BYTES))
                .filter(address -> isConditionalBranch(image.getInt((int) (address - text))))
                .boxed()
                .toList();
        Map<Integer, List<String>> places = new HashMap<>();
        for (int i = 0; i < branches.size(); i += ADDRESSES_PER_RUN) {
            sources(Set.copyOf(branches.subList(i, Math.min(branches.size(), i + ADDRESSES_PER_RUN))))
                    .forEach((address, inlined) -> places.put(
                            Trace.instruction(address),
                            inlined.stream().map(Source::place).toList()));
        }
        return places;
    }

    /**
     * Such as {@code mm/rmap.c:12 in try_to_unmap_one()}, for the first of some instructions that is in a C file of mm or
     * of a file system. They are numbered as by {@link Trace#instruction}. Empty if there is none.
     */
    public String firstInMm(List<Integer> instructions) {
        long text = symbols().getOrDefault("_text", List.of(new Symbol(0, 0))).get(0).address;
        List<Long> addresses = instructions.stream()
                .map(one -> text + (long) INSTRUCTION_BYTES * (one - Trace.instruction(text)))
                .toList();
        Map<Long, List<Source>> sources = addresses.isEmpty() ? Map.of() : sources(Set.copyOf(addresses));
        return addresses.stream()
                .flatMap(address -> sources.getOrDefault(address, List.of()).stream())
                .filter(source -> source.place.matches("(mm/|fs/|kernel/fork|arch/arm64/(mm/|kernel/mte)).*\\.c:\\d+"))
                .map(source -> source.place + " in " + source.function + "()")
                .findFirst()
                .orElse("");
    }

    /** The source files of some functions, by their first instructions. One without line numbers is left out. */
    public Map<Integer, String> files(Set<Integer> functions) {
        Map<Integer, String> files = new HashMap<>();
        sources(symbols().values().stream()
                        .flatMap(List::stream)
                        .map(Symbol::address)
                        .filter(address -> functions.contains(Trace.instruction(address)))
                        .collect(Collectors.toSet()))
                .forEach((address, inlined) -> files.put(
                        Trace.instruction(address),
                        inlined.get(inlined.size() - 1).place.split(":")[0]));
        return files;
    }

    /** B.cond, or CBZ, CBNZ, TBZ or TBNZ. */
    private static boolean isConditionalBranch(int instruction) {
        return (instruction & 0xff000010) == 0x54000000 || (instruction & 0x7c000000) == 0x34000000;
    }

    private static String annotate(MatchResult frame, List<Source> inlined) {
        if (inlined.isEmpty()) {
            return frame.group();
        }
        boolean register = frame.group(2) != null;
        StringBuilder text = new StringBuilder();
        for (Source source : inlined.subList(0, register ? 0 : inlined.size() - 1)) {
            text.append(frame.group(1) + source.function + " " + source.place + " [inline]\n");
        }
        return text + frame.group() + " " + inlined.get(inlined.size() - 1).place;
    }

    private List<Symbol> candidates(Matcher frame) {
        List<Symbol> named = symbols().getOrDefault(String.valueOf(frame.group("symbol")), List.of());
        return named.size() < 2 || frame.group("size") == null
                ? named
                : named.stream()
                        .filter(symbol -> symbol.size == hex(frame, "size"))
                        .toList();
    }

    private static long hex(Matcher frame, String group) {
        return Long.parseLong(String.valueOf(frame.group(group)), 16);
    }

    private Map<String, List<Symbol>> symbols() {
        if (!symbols.isEmpty()) {
            return symbols;
        }
        List<String[]> rows = run("nm", List.of("--defined-only"))
                .lines()
                .map(line -> line.split(" "))
                .filter(row -> row.length == 3 && row[1].matches("[tTwW]"))
                .toList();
        TreeSet<Long> starts = new TreeSet<>();
        rows.forEach(row -> starts.add(Long.parseUnsignedLong(row[0], 16)));
        for (String[] row : rows) {
            long address = Long.parseUnsignedLong(row[0], 16);
            Long next = starts.higher(address);
            symbols.computeIfAbsent(row[2], any -> new ArrayList<>())
                    .add(new Symbol(address, next == null ? 0 : next - address));
        }
        return symbols;
    }

    /** For each address, the function that has it and those that it is inlined into, innermost first. */
    private Map<Long, List<Source>> sources(Set<Long> addresses) {
        List<String> arguments = Stream.concat(
                        addresses.stream().map(Long::toHexString), Stream.of("-a", "-f", "-i", "-p", "-e"))
                .toList();
        Pattern row = Pattern.compile("(?m)^(?:0x(\\p{XDigit}+):| \\(inlined by\\)) (\\S+) at (\\S+):([\\d?]+)");
        Map<Long, List<Source>> sources = new HashMap<>();
        long address = 0;
        for (Matcher found = row.matcher(run("addr2line", arguments)); found.find(); ) {
            String start = found.group(1);
            address = start == null ? address : Long.parseUnsignedLong(start, 16);
            if (!"?".equals(found.group(4))) {
                sources.computeIfAbsent(address, any -> new ArrayList<>())
                        .add(new Source(
                                String.valueOf(found.group(2)),
                                build.relative(String.valueOf(found.group(3))) + ":" + found.group(4)));
            }
        }
        return sources;
    }

    /** Runs one of the binutils, with vmlinux as its last argument. */
    private String run(String tool, List<String> arguments) {
        String[] all = Stream.concat(
                        arguments.stream(), Stream.of(build.vmlinux().toString()))
                .toArray(String[]::new);
        return tools.run(build.directory(), tool, all).orThrow(tool + ": ");
    }
}
