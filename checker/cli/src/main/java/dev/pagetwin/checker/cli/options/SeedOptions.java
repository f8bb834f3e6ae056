package dev.pagetwin.checker.cli.options;

import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

/** The random seed option. */
public final class SeedOptions {
    @Option(
            names = "--seed",
            paramLabel = "N",
            converter = Converters.Seed.class,
            description =
                    "Random seed. Default: 0. On a kernel, --for picks a new seed, and --resume takes the saved one.")
    private @Nullable Long seed;

    public long seed() {
        return seedOr(0);
    }

    public long seedOr(long fallback) {
        return seed == null ? fallback : seed;
    }
}
