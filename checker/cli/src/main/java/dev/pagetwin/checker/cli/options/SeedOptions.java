package dev.pagetwin.checker.cli.options;

import picocli.CommandLine.Option;

public final class SeedOptions {
    @Option(
            names = "--seed",
            paramLabel = "N",
            converter = Converters.Seed.class,
            description = "Random seed. Default: 0.")
    private long seed;

    public long seed() {
        return seed;
    }
}
