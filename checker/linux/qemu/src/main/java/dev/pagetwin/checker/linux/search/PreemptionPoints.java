package dev.pagetwin.checker.linux.search;

import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The delays, in instructions from the start of a call, at which it is worth preempting it.
 *
 * @param accesses the instructions that access shared memory, by delay. On one CPU, an atomic section has one delay
 * @param unlocks where the call drops a lock or runs changed code. Empty on one CPU if {@code complete}, since the
 *     accesses then suffice
 * @param end a delay by which the call has returned
 * @param complete whether {@code accesses} has all accesses of the call
 */
public record PreemptionPoints(
        NavigableMap<Integer, List<Integer>> accesses, List<Integer> unlocks, int end, boolean complete) {
    /** The delays to try first, in ascending order: the start, the end, each shared access and each unlock. */
    public IntStream likelyDelays() {
        return Stream.of(List.of(0, end), List.copyOf(accesses.keySet()), unlocks)
                .flatMap(List::stream)
                .mapToInt(time -> time)
                .distinct()
                .sorted();
    }

    public IntStream otherDelays(int limit) {
        int count = Math.min(limit, end);
        int[] likely = likelyDelays().toArray();
        return IntStream.range(0, count)
                .map(i -> (int) ((long) i * end / count))
                .filter(time -> Arrays.binarySearch(likely, time) < 0);
    }
}
