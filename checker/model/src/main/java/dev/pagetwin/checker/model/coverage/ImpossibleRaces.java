package dev.pagetwin.checker.model.coverage;

import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The races that the specification rules out. {@link RaceCoverage} does not report them as gaps, but does if they
 * occur.
 */
public final class ImpossibleRaces {
    private ImpossibleRaces() {}

    private record Rule(String inFlight, Set<String> kinds, String why) {}

    private static final List<Rule> RULES = List.of(
            new Rule("swapoff", Set.of("swapoff"), "swapoffs are serialised: each disables the swap slot cache"),
            new Rule("swapoff", Set.of("flush-slot"), "the swap slot cache is drained and off until swapoff ends"),
            new Rule(
                    "reserving",
                    Set.of("storage.reserve", "tagged-alloc.small", "tagged-alloc.large"),
                    "tag storage is claimed by one page fault at a time"),
            new Rule(
                    "in-slot-cache",
                    Set.of("unuse", "shmem.unuse", "swapoff.finish", "swapoff.interrupt"),
                    "these are steps of swapoff, which first drains and disables the swap slot cache"));

    public static @Nullable String whyImpossible(RaceCoverage.Race race) {
        for (Rule rule : RULES) {
            if (rule.inFlight().equals(race.inFlight().name())
                    && rule.kinds().contains(race.kind().name())) {
                return rule.why();
            }
        }
        return null;
    }
}
