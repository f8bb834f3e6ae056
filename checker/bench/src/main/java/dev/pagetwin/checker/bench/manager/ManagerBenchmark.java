package dev.pagetwin.checker.bench.manager;

import static dev.pagetwin.checker.bench.manager.TimedProcess.nanosOf;
import static dev.pagetwin.checker.bench.manager.TimedProcess.text;
import static dev.pagetwin.spec.memory.Memory.PAGE;

import dev.pagetwin.checker.bench.manager.TimedProcess.Call;
import dev.pagetwin.checker.bench.manager.TimedProcess.Machine;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** The program of {@code manager.sh}, which has the method. */
public final class ManagerBenchmark {
    private static final int PAGES_PER_MIB = 256;
    private static final int WARM_UP_ROUNDS = 2;
    private static final int ROUNDS = 7;
    private static final int WARM_UP_RUNS = 30;
    private static final int TIMES_AS_LARGE = 10;

    private final String linuxProgram;
    private final int pages;
    private final int largePages;
    private final byte[] source;
    private final byte[] target;

    /** One MiB, which a range is read into or written from. */
    private final byte[] range = new byte[PAGES_PER_MIB * PAGE];

    /** Nanoseconds for a page. */
    private record Peers(double fork, double munmap, double zeroing, double copying, double reading, double writing) {
        double of(Call call) {
            return switch (call) {
                case FORK -> fork;
                case MUNMAP -> munmap;
                case FAULT_IN -> zeroing;
                case COPY_ON_WRITE, SWAP_OUT, SWAP_IN, MIGRATION -> copying;
                case LOAD_RANGE -> reading;
                case STORE_RANGE -> writing;
            };
        }

        static String nameOf(Call call) {
            return switch (call) {
                case FORK, MUNMAP -> "Linux";
                case FAULT_IN -> "zeroing";
                case COPY_ON_WRITE, SWAP_OUT, SWAP_IN, MIGRATION -> "copying";
                case LOAD_RANGE, STORE_RANGE -> "arraycopy";
            };
        }
    }

    private record Round(Peers peers, Map<Call, Double> small, Map<Call, Double> large) {
        double ofSmall(Call call) {
            return small.getOrDefault(call, Double.NaN);
        }

        double ofLarge(Call call) {
            return large.getOrDefault(call, Double.NaN);
        }
    }

    private ManagerBenchmark(String linuxProgram, int mib, int largeMib) {
        this.linuxProgram = linuxProgram;
        pages = mib * PAGES_PER_MIB;
        largePages = largeMib * PAGES_PER_MIB;
        source = new byte[pages * PAGE];
        target = new byte[pages * PAGE];
    }

    /** @throws IOException if the program for Linux fails */
    public static void main(String[] args) throws IOException {
        if (args.length != 3 || !args[1].matches("[1-9]\\d{0,2}") || !args[2].matches("[1-9]\\d{0,3}")) {
            System.err.println("manager.sh: expected nothing, or two sizes in MiB, below 1,000 and below 10,000");
            System.exit(2);
        }
        ManagerBenchmark benchmark =
                new ManagerBenchmark(args[0], Integer.parseInt(args[1]), Integer.parseInt(args[2]));
        System.out.printf(
                "%-12s %-14s %8s %-9s %6s %6s %9s %6s%n",
                "machine", "call", args[1] + " MiB", "peer", "ns", "ratio", args[2] + " MiB", "growth");
        for (Machine machine : Machine.values()) {
            print(machine, benchmark.measure(machine));
        }
        System.out.printf("%n%-12s %-16s %9s %9s %6s%n", "machine", "case", "50 % full", "99.9 %", "ratio");
        for (CostCase costCase : List.of(CostCase.REFILL, CostCase.SWAP_IN)) {
            compare(costCase, /* firstSize= */ TIMES_AS_LARGE * costCase.size, CostCase.HALF_FULL);
        }
        System.out.printf("%n%-12s %-16s %9s %9s %6s%n", "machine", "case", "small", "10 times", "growth");
        for (CostCase costCase : CostCase.values()) {
            compare(costCase, costCase.size, CostCase.NEARLY_FULL);
        }
    }

    /** Times the costCase as given, and then large and nearly full. */
    private static void compare(CostCase costCase, int firstSize, double firstShare) {
        record Pair(double first, double second) {}
        for (Machine machine : Machine.values()) {
            // A run has few calls, so the JIT compiler needs many runs.
            for (int i = 0; i < WARM_UP_RUNS; i++) {
                costCase.nanos(machine, costCase.size, CostCase.NEARLY_FULL);
            }
            List<Pair> rounds = Stream.generate(() -> new Pair(
                            costCase.nanos(machine, firstSize, firstShare),
                            costCase.nanos(machine, TIMES_AS_LARGE * costCase.size, CostCase.NEARLY_FULL)))
                    .limit(WARM_UP_ROUNDS + ROUNDS)
                    .toList()
                    .subList(WARM_UP_ROUNDS, WARM_UP_ROUNDS + ROUNDS);
            System.out.printf(
                    Locale.ROOT,
                    "%-12s %-16s %9.0f %9.0f %6.2f%n",
                    text(machine),
                    text(costCase),
                    median(rounds, Pair::first),
                    median(rounds, Pair::second),
                    median(rounds, pair -> pair.second / pair.first));
        }
    }

    private List<Round> measure(Machine machine) throws IOException {
        TimedProcess small = new TimedProcess(machine, pages);
        TimedProcess large = new TimedProcess(machine, largePages);
        List<Round> rounds = new ArrayList<>();
        for (int i = 1; i <= WARM_UP_ROUNDS + ROUNDS; i++) {
            System.err.println("manager.sh: " + text(machine) + ", round " + i + " of " + (WARM_UP_ROUNDS + ROUNDS));
            rounds.add(new Round(measurePeers(), small.round(range), large.round(range)));
        }
        return rounds.subList(WARM_UP_ROUNDS, rounds.size());
    }

    private Peers measurePeers() throws IOException {
        String line;
        try (BufferedReader output = new ProcessBuilder(linuxProgram, Integer.toString(pages))
                .start()
                .inputReader()) {
            line = output.readLine();
        }
        if (line == null) {
            throw new IOException(linuxProgram + " has failed");
        }
        String[] linux = line.split(" ", -1);
        return new Peers(
                Double.parseDouble(linux[0]),
                Double.parseDouble(linux[1]),
                nanosOf(this::zeroPages) / pages,
                nanosOf(this::copyPages) / pages,
                nanosOf(this::readRanges) / pages,
                nanosOf(this::writeRanges) / pages);
    }

    private void readRanges() {
        for (int at = 0; at < target.length; at += range.length) {
            System.arraycopy(target, at, range, 0, range.length);
        }
    }

    private void writeRanges() {
        for (int at = 0; at < target.length; at += range.length) {
            System.arraycopy(range, 0, target, at, range.length);
        }
    }

    private void zeroPages() {
        for (int at = 0; at < target.length; at += PAGE) {
            Arrays.fill(target, at, at + PAGE, (byte) 0);
        }
    }

    private void copyPages() {
        for (int at = 0; at < target.length; at += PAGE) {
            System.arraycopy(source, at, target, at, PAGE);
        }
    }

    private static void print(Machine machine, List<Round> rounds) {
        for (Call call : Call.values()) {
            System.out.printf(
                    Locale.ROOT,
                    "%-12s %-14s %8.0f %-9s %6.0f %6.2f %9.0f %6.2f%n",
                    text(machine),
                    text(call),
                    median(rounds, round -> round.ofSmall(call)),
                    Peers.nameOf(call),
                    median(rounds, round -> round.peers().of(call)),
                    median(rounds, round -> round.ofSmall(call) / round.peers().of(call)),
                    median(rounds, round -> round.ofLarge(call)),
                    median(rounds, round -> round.ofLarge(call) / round.ofSmall(call)));
        }
    }

    private static <T> double median(List<T> rounds, ToDoubleFunction<T> quantity) {
        return rounds.stream().mapToDouble(quantity).sorted().toArray()[rounds.size() / 2];
    }
}
