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
 * The main class behind {@code full-size.sh}. It compares the CPU time and heap use of two memory managers, for
 * processes of several sizes. "Packed" is pagetwin's optimised implementation, which uses arrays of primitives. "Plain"
 * is {@link PlainKernel}, which uses hash maps and objects.
 *
 * <p>It first checks both against the specification on a small process. Then it prints a row for each size and each mm
 * operation, such as fork or swap-out. {@link BenchmarkProcess} describes the workload.
 *
 * <p>Elapsed time would be distorted by other processes on the machine. So this class measures the thread's CPU time,
 * which however leaves out the garbage collector's threads. The two managers take turns, so that both run under similar
 * conditions.
 */
public final class FullSizeBenchmark {
    private static final int PAGES_PER_MIB = 256;
    private static final int WARM_UP_PAGES = 16 * PAGES_PER_MIB;
    private static final long WARM_UP_NANOS = 1_500_000_000L;
    private static final int ROUNDS = 5;
    private static final int BYTES_PER_MIB = 1 << 20;

    /** Sizes in MiB, from 1 to 99999, with commas between them: "256,1024". */
    private static final String SIZE_LIST = "[1-9]\\d{0,4}(,[1-9]\\d{0,4})*";

    /** The size of the process on which the managers are compared with the specification. */
    private static final int COMPARED_PAGES = 40;

    // Each of these two factories makes a manager for a process with a given number of pages. The packed manager has
    // twice as many virtual addresses (vas), so that mremap has a destination.
    private static final IntFunction<MemoryManager> PACKED =
            pages -> new PackedMemoryManager(/* frames= */ pages, /* vas= */ 2 * pages, /* slots= */ pages);
    private static final IntFunction<MemoryManager> PLAIN = _ -> new PlainKernel();
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /** The CPU time of one run of an operation, and the heap that the memory manager holds after that run. */
    private record Sample(long nanos, long heapBytes) {}

    private FullSizeBenchmark() {}

    /**
     * Runs the benchmark. Example arguments: {@code aged 256,1024 fork exit}.
     *
     * <p>The first argument is the layout of the process: {@code fresh} has consecutive page frames and swap slots, and
     * {@code aged} has them in random order. The second lists the sizes in MiB. The rest are the operations to time; by
     * default, all.
     *
     * @throws IllegalStateException if an implementation differs from the specification, or a run takes no measurable
     *     time
     */
    public static void main(String[] args) {
        List<String> operations = args.length > 2 ? List.of(args).subList(2, args.length) : BenchmarkProcess.OPERATIONS;
        boolean hasLayoutAndSizes = args.length >= 2 && args[0].matches("fresh|aged") && args[1].matches(SIZE_LIST);
        if (!hasLayoutAndSizes || !BenchmarkProcess.OPERATIONS.containsAll(operations)) {
            System.err.println("full-size.sh: found '" + String.join(" ", args)
                    + "', expected fresh or aged, sizes in MiB such as 256,1024, and any of "
                    + BenchmarkProcess.OPERATIONS);
            System.exit(2);
        }
        boolean isAged = args[0].equals("aged");
        System.out.printf(Locale.ROOT, "the implementations agree on %,d addresses%n", compareWithSpecification());
        System.out.println("                       CPU ns per page         plain/packed       heap MiB");
        System.out.println("path            MiB    packed    plain   median    min    max  packed   plain");
        for (String operation : operations) {
            warmUp(PACKED, operation, isAged);
            warmUp(PLAIN, operation, isAged);
            for (String mib : args[1].split(",")) {
                printRow(operation, Integer.parseInt(mib), isAged);
            }
        }
    }

    /**
     * Compares both implementations with the specification after each operation.
     *
     * @return the number of addresses compared
     */
    private static int compareWithSpecification() {
        int addresses = 0;
        for (String operation : BenchmarkProcess.OPERATIONS) {
            addresses += compareAfter(operation, /* isAged= */ false);
            addresses += compareAfter(operation, /* isAged= */ true);
        }
        return addresses;
    }

    /** Runs one operation on all three memory managers. Returns the number of addresses compared. */
    private static int compareAfter(String operation, boolean isAged) {
        BenchmarkProcess expected = prepareProcess(SpecMemoryManager::new, operation, COMPARED_PAGES, isAged);
        expected.run(operation);
        for (IntFunction<MemoryManager> newManager : List.of(PACKED, PLAIN)) {
            BenchmarkProcess found = prepareProcess(newManager, operation, COMPARED_PAGES, isAged);
            found.run(operation);
            for (int i = 0; i < expected.addressCount(); i++) {
                if (!found.describeAddress(i).equals(expected.describeAddress(i))) {
                    throw new IllegalStateException(operation + " at " + i + ": found " + found.describeAddress(i)
                            + ", expected " + expected.describeAddress(i));
                }
            }
        }
        return expected.addressCount();
    }

    /** Repeats an operation on a small process, so that the JIT compiler optimises it before it is measured. */
    private static void warmUp(IntFunction<MemoryManager> newManager, String operation, boolean isAged) {
        long end = THREADS.getCurrentThreadCpuTime() + WARM_UP_NANOS;
        while (THREADS.getCurrentThreadCpuTime() < end) {
            prepareProcess(newManager, operation, WARM_UP_PAGES, isAged).run(operation);
        }
    }

    private static void printRow(String operation, int mib, boolean isAged) {
        int pages = mib * PAGES_PER_MIB;
        Sample[] packed = new Sample[ROUNDS];
        Sample[] plain = new Sample[ROUNDS];
        double[] ratios = new double[ROUNDS];
        System.out.printf(Locale.ROOT, "%-10s %,8d", operation, mib);
        for (int round = 0; round < ROUNDS; round++) {
            packed[round] = measure(PACKED, operation, pages, isAged);
            plain[round] = measure(PLAIN, operation, pages, isAged);
            ratios[round] = (double) plain[round].nanos() / packed[round].nanos();
        }
        Arrays.sort(ratios);
        System.out.printf(
                Locale.ROOT,
                " %9.1f %8.1f %8.1f %6.1f %6.1f %,7.1f %,7.1f%n",
                median(packed, Sample::nanos) / pages,
                median(plain, Sample::nanos) / pages,
                ratios[ROUNDS / 2], // median
                ratios[0], // minimum
                ratios[ROUNDS - 1], // maximum
                median(packed, Sample::heapBytes) / BYTES_PER_MIB,
                median(plain, Sample::heapBytes) / BYTES_PER_MIB);
    }

    private static double median(Sample[] samples, ToLongFunction<Sample> quantity) {
        return Arrays.stream(samples).mapToLong(quantity).sorted().toArray()[samples.length / 2];
    }

    private static Sample measure(IntFunction<MemoryManager> newManager, String operation, int pages, boolean isAged) {
        long heapBefore = liveHeap();
        BenchmarkProcess process = prepareProcess(newManager, operation, pages, isAged);
        long start = THREADS.getCurrentThreadCpuTime();
        process.run(operation);
        long nanos = THREADS.getCurrentThreadCpuTime() - start;
        if (nanos <= 0) {
            throw new IllegalStateException(operation + ": found no CPU time, expected a finer clock or a larger size");
        }
        long heapAfter = liveHeap();
        // Keep the process alive until here, or the collection in liveHeap() could free it before it is measured.
        Reference.reachabilityFence(process);
        return new Sample(nanos, heapAfter - heapBefore);
    }

    private static BenchmarkProcess prepareProcess(
            IntFunction<MemoryManager> newManager, String operation, int pages, boolean isAged) {
        BenchmarkProcess process = new BenchmarkProcess(newManager.apply(pages), pages, isAged);
        process.prepare(operation);
        return process;
    }

    private static long liveHeap() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
