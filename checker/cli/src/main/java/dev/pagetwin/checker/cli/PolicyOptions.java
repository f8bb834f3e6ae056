package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.policy.WorkloadSize;
import picocli.CommandLine.Option;

/** The options for comparing tag storage allocation policies. */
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

    /** Whether {@code --policies} was given. Throws {@link BadInput} if it was, but the review is not tag-storage. */
    boolean isRequestedFor(String review) {
        if (policies && !review.equals(BlockReservation.NAME)) {
            throw new BadInput("--policies: is only for review " + BlockReservation.NAME);
        }
        return policies;
    }

    WorkloadSize size() {
        try {
            return new WorkloadSize(pages, ratio, block, ticks);
        } catch (IllegalArgumentException e) {
            throw new BadInput("review: --" + e.getMessage());
        }
    }

    long seed() {
        return seed;
    }
}
