package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.policy.WorkloadSize;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

final class PolicyOptions {
    @Option(
            names = "--policies",
            description = "For tag-storage, run the same programs under each policy that was proposed, and compare.")
    private boolean policies;

    @Option(
            names = "--pages",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "With --policies, data pages, 32 to 1048576 (4 GiB). Up to 768, each step is verified. "
                    + "Default: 128.")
    private int pages = WorkloadSize.DEFAULT_PAGES;

    @Option(
            names = "--ratio",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "With --policies, data pages whose tags are in one page, 4 to 32. "
                    + "Default: 8 up to 768 pages, else the hardware's 32.")
    private @Nullable Integer ratio;

    @Option(
            names = "--block",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "With --policies, tag storage pages per block, 1 to 4. Default: 1.")
    private int block = 1;

    /** In each tick, a process takes one random action. */
    @Option(
            names = "--ticks",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "With --policies, workload length, 1 to 100000000. Default: one for each page.")
    private @Nullable Integer ticks;

    @Option(
            names = "--seed",
            paramLabel = "N",
            converter = Converters.Seed.class,
            description = "With --policies, the random seed. Default: 0.")
    private long seed;

    /** @throws BadInput if {@code --policies} was given, but the series is not {@code tag-storage} */
    boolean isRequestedFor(String review) {
        boolean isTagStorage = review.equals(BlockReservation.NAME);
        if (policies && !isTagStorage) {
            throw new BadInput("--policies: is only for review " + BlockReservation.NAME);
        }
        return policies;
    }

    WorkloadSize size() {
        try {
            return new WorkloadSize(
                    pages,
                    Objects.requireNonNullElse(ratio, WorkloadSize.defaultRatio(pages)),
                    block,
                    Objects.requireNonNullElse(ticks, pages));
        } catch (IllegalArgumentException e) {
            // The message begins with the option's name, as in "block=5 is not 1 to 4".
            throw new BadInput("review: --" + e.getMessage());
        }
    }

    long seed() {
        return seed;
    }
}
