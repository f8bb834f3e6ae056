package dev.pagetwin.checker.bench.fullsize;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.lang.ref.Reference;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;
import java.util.function.ToLongFunction;

/**
 * The main class behind {@code full-size.sh}. It compares the time and heap of two implementations, for processes of
 * several sizes: the reference ("packed", as it uses arrays of primitives) and {@link PlainKernel} ("plain").
 *
 * <p>It first checks both against the specification on a small process. Then it prints a row for each size and path,
 * where a path is an mm operation such as fork or swap-out. {@link BenchmarkProcess} describes the workload.
 *
 * <p>Wall time would need a quiet machine. So this class alternates between the two implementations, and reads the
 * thread's CPU time. That leaves out other processes, but also the garbage collector.
 */
public final class Growth {
    private static final int PAGES_PER_MIB = 256;
    private static final int WARM_UP_PAGES = 16 * PAGES_PER_MIB;
    private static final long WARM_UP_NANOS = 1_500_000_000L;
    private static final int ROUNDS = 5;
    private static final int BYTES_PER_MIB = 1 << 20;

    /** Sizes in MiB, from 1 to 99999, with commas between them: "256,1024". */
    private static final String SIZE_LIST = "[1-9]\\d{0,4}(,[1-9]\\d{0,4})*";

    private static final int COMPARED_PAGES = 40;
    private static final IntFunction<Side> PACKED =
            pages -> new PackedSide(/* frames= */ pages, /* vas= */ 2 * pages, /* slots= */ pages);
    private static final IntFunction<Side> PLAIN = pages -> new PlainKernel();
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /** The CPU time of one run of a path, and the live heap after that run. */
    private record Sample(long nanos, long heapBytes) {}

    private Growth() {}

    /**
     * Takes the layout ({@code fresh} or {@code aged}), the sizes in MiB with commas between them, and the paths.
     * Without paths, it runs all.
     *
     * @throws IllegalStateException if an implementation differs from the specification, or a run takes no measurable
     *     time
     */
    public static void main(String[] args) {
        List<String> paths = args.length > 2 ? List.of(args).subList(2, args.length) : BenchmarkProcess.PATHS;
        if (args.length < 2
                || !args[0].matches("fresh|aged")
                || !args[1].matches(SIZE_LIST)
                || !BenchmarkProcess.PATHS.containsAll(paths)) {
            System.err.println("full-size.sh: found '" + String.join(" ", args)
                    + "', expected fresh or aged, sizes in MiB such as 256,1024, and any of " + BenchmarkProcess.PATHS);
            System.exit(2);
        }
        boolean aged = args[0].equals("aged");
        System.out.printf(Locale.ROOT, "the implementations agree on %,d addresses%n", verify());
        System.out.println("                       CPU ns per page         plain/packed       heap MiB");
        System.out.println("path            MiB    packed    plain   median    min    max  packed   plain");
        for (String path : paths) {
            warmUp(PACKED, path, aged);
            warmUp(PLAIN, path, aged);
            for (String mib : args[1].split(",")) {
                printRow(path, Integer.parseInt(mib), aged);
            }
        }
    }

    /**
     * Compares both implementations with the specification after each path. Returns the number of addresses compared.
     */
    private static int verify() {
        int addresses = 0;
        for (String path : BenchmarkProcess.PATHS) {
            addresses += verify(path, /* aged= */ false) + verify(path, /* aged= */ true);
        }
        return addresses;
    }

    private static int verify(String path, boolean aged) {
        BenchmarkProcess expected = prepareProcess(SpecSide::new, path, COMPARED_PAGES, aged);
        expected.run(path);
        for (IntFunction<Side> side : List.of(PACKED, PLAIN)) {
            BenchmarkProcess found = prepareProcess(side, path, COMPARED_PAGES, aged);
            found.run(path);
            for (int i = 0; i < expected.addressCount(); i++) {
                if (!found.describeAddress(i).equals(expected.describeAddress(i))) {
                    throw new IllegalStateException(path + " at " + i + ": found " + found.describeAddress(i)
                            + ", expected " + expected.describeAddress(i));
                }
            }
        }
        return expected.addressCount();
    }

    /** Repeats a path on a small process, so that the JIT compiler has optimised it before the first measurement. */
    private static void warmUp(IntFunction<Side> side, String path, boolean aged) {
        long end = THREADS.getCurrentThreadCpuTime() + WARM_UP_NANOS;
        while (THREADS.getCurrentThreadCpuTime() < end) {
            prepareProcess(side, path, WARM_UP_PAGES, aged).run(path);
        }
    }

    private static void printRow(String path, int mib, boolean aged) {
        int pages = mib * PAGES_PER_MIB;
        Sample[] packed = new Sample[ROUNDS];
        Sample[] plain = new Sample[ROUNDS];
        double[] ratios = new double[ROUNDS];
        System.out.printf(Locale.ROOT, "%-10s %,8d", path, mib);
        for (int round = 0; round < ROUNDS; round++) {
            packed[round] = measure(PACKED, path, pages, aged);
            plain[round] = measure(PLAIN, path, pages, aged);
            ratios[round] = (double) plain[round].nanos() / packed[round].nanos();
        }
        Arrays.sort(ratios);
        System.out.printf(
                Locale.ROOT,
                " %9.1f %8.1f %8.1f %6.1f %6.1f %,7.1f %,7.1f%n",
                median(packed, Sample::nanos) / pages,
                median(plain, Sample::nanos) / pages,
                ratios[ROUNDS / 2],
                ratios[0],
                ratios[ROUNDS - 1],
                median(packed, Sample::heapBytes) / BYTES_PER_MIB,
                median(plain, Sample::heapBytes) / BYTES_PER_MIB);
    }

    private static double median(Sample[] samples, ToLongFunction<Sample> quantity) {
        return Arrays.stream(samples).mapToLong(quantity).sorted().toArray()[samples.length / 2];
    }

    private static Sample measure(IntFunction<Side> side, String path, int pages, boolean aged) {
        long heapBefore = liveHeap();
        BenchmarkProcess process = prepareProcess(side, path, pages, aged);
        long start = THREADS.getCurrentThreadCpuTime();
        process.run(path);
        long nanos = THREADS.getCurrentThreadCpuTime() - start;
        if (nanos <= 0) {
            throw new IllegalStateException(path + ": found no CPU time, expected a finer clock or a larger size");
        }
        long heapAfter = liveHeap();
        // Keep the process alive until here, or the collection in liveHeap() could free it before it is measured.
        Reference.reachabilityFence(process);
        return new Sample(nanos, heapAfter - heapBefore);
    }

    private static BenchmarkProcess prepareProcess(IntFunction<Side> side, String path, int pages, boolean aged) {
        BenchmarkProcess process = new BenchmarkProcess(side.apply(pages), pages, aged);
        process.prepare(path);
        return process;
    }

    private static long liveHeap() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
