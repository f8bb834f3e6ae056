package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.impl.arch.ArchHooks;
import java.lang.reflect.Field;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Looks for a field of a design that would keep an exhaustive search from ending, such as a counter of swap-outs. Such
 * a field is called endless. The test has many rounds, each of which swaps the same page out and in with the same tags.
 * A field with few possible values soon repeats one. So a field is taken to be endless if it has a new value after
 * every round.
 */
final class EndlessFieldFinder {
    private static final int ROUNDS = 1_100;

    private EndlessFieldFinder() {}

    /**
     * Returns the name of the first endless field among the candidates, or null if there is none.
     *
     * @param design a new instance of the design
     * @param failures gets a message if the design throws, in which case the result is null
     */
    static @Nullable String find(ArchHooks design, List<Field> candidates, Consumer<String> failures) {
        Map<Field, Set<Long>> hashesSeen;
        try {
            hashesSeen = hashAfterEachRound(design, candidates);
        } catch (Throwable e) {
            failures.accept("within " + ROUNDS + " swap-outs of one page the design fails, "
                    + ThrowSites.describe(CaughtExceptions.findRealFailure(e)));
            return null;
        }
        return hashesSeen.entrySet().stream()
                .filter(entry -> entry.getValue().size() == ROUNDS)
                .map(entry -> entry.getKey().getName())
                .findFirst()
                .orElse(null);
    }

    /** Runs the rounds, and returns the distinct hashes that each field has had. */
    private static Map<Field, Set<Long>> hashAfterEachRound(ArchHooks design, List<Field> fields) {
        WorkloadVariant variant = new WorkloadVariant(
                /* shmem= */ false,
                WorkloadVariant.ReleasePath.FAULT,
                WorkloadVariant.TagPattern.RANDOM,
                WorkloadVariant.SMALL_PAGE_GRANULES);
        SwapWorkload workload = new SwapWorkload(design, variant, /* pages= */ 1, /* seed= */ 0);
        Map<Field, Set<Long>> hashesSeen = new LinkedHashMap<>();
        for (int round = 0; round < ROUNDS; round++) {
            // Restart the random tags, so that the page gets the same tags in every round.
            workload.reseed(0);
            workload.uncountedRound(/* firstVa= */ 0, /* firstSlot= */ 0, /* pages= */ 1);
            for (Field field : fields) {
                long hash = ObjectHash.deep(ReflectedClasses.read(field, design), design);
                hashesSeen.computeIfAbsent(field, _ -> new HashSet<>()).add(hash);
            }
        }
        return hashesSeen;
    }
}
