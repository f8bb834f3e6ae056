package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.policy.WorkloadSize;
import picocli.CommandLine.Option;

/**
 * The options of {@code pagetwin review tag-storage --policies}. Tag storage is the RAM that holds the memory tags of
 * the other pages (the data pages). It is reserved in blocks of one or more pages. A policy decides how the kernel
 * allocates pages and their tag storage. The command compares the policies by simulating the same workloads under each.
 */
final class PolicyOptions {
    @Option(
            names = "--policies",
            description = "For tag-storage, run the same programs under each policy that was proposed, "
                    + "verify each step, and compare.")
    private boolean policies;

    @Option(
            names = "--pages",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "With --policies, data pages, 32 to 768. Default: 128.")
    private int pages = WorkloadSize.DEFAULT.dataPages();

    @Option(
            names = "--ratio",
            paramLabel = "N",
            converter = Converters.Count.class,
            description =
                    "With --policies, data pages whose tags are in one page, 4 to 32. Default: 8; hardware has 32.")
    private int ratio = WorkloadSize.DEFAULT.ratio();

    @Option(
            names = "--block",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "With --policies, tag storage pages per block, 1 to 4. Default: 1.")
    private int block = WorkloadSize.DEFAULT.pagesPerBlock();

    /** In each tick, a process takes one random action. */
    @Option(
            names = "--ticks",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "With --policies, workload length, 1 to 100000. Default: 150.")
    private int ticks = WorkloadSize.DEFAULT.ticks();

    @Option(
            names = "--seed",
            paramLabel = "N",
            converter = Converters.Seed.class,
            description = "With --policies, the random seed. Default: 0.")
    private long seed;

    /**
     * Whether {@code --policies} was given.
     *
     * @param review the name of the patch series that the user wants reviewed
     * @throws BadInput if {@code --policies} was given, but the series is not {@code tag-storage}
     */
    boolean isRequestedFor(String review) {
        boolean isTagStorage = review.equals(BlockReservation.NAME);
        if (policies && !isTagStorage) {
            throw new BadInput("--policies: is only for review " + BlockReservation.NAME);
        }
        return policies;
    }

    /** The size of the simulation. Throws {@link BadInput} if an option is out of range. */
    WorkloadSize size() {
        try {
            return new WorkloadSize(pages, ratio, block, ticks);
        } catch (IllegalArgumentException e) {
            // The message begins with the option's name, as in "pages=5 is not 32 to 768".
            throw new BadInput("review: --" + e.getMessage());
        }
    }

    long seed() {
        return seed;
    }
}
