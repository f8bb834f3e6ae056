package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The moments at which it is worth preempting one system call, in order to test a race with another call. Each moment
 * is given as a <em>delay</em> ({@link Arg#DELAY}): the number of instructions from the start of the call until an
 * interrupt is requested. The promising moments are when the call accesses shared kernel memory or drops a lock.
 *
 * @param accesses for each delay, the instructions that access shared kernel memory at that moment. On one CPU, all
 *     accesses of an atomic section have the same delay
 * @param unlocks the delays at which the call drops a lock or runs code that the patch changes. Empty if the guest has
 *     one CPU and {@code complete} is true, since the accesses then suffice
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

    /** Up to {@code limit} delays that are spread evenly over the call, without the {@link #likelyDelays}. */
    public IntStream otherDelays(int limit) {
        int count = Math.min(limit, end);
        int[] likely = likelyDelays().toArray();
        return IntStream.range(0, count)
                .map(i -> (int) ((long) i * end / count))
                .filter(time -> Arrays.binarySearch(likely, time) < 0);
    }
}
