package dev.pagetwin.impl.manager;

import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The free numbers of CMA or of the shmem file, from which runs of any length are taken. */
final class FreeRanges {
    record Run(int first, int count) {
        int end() {
            return first + count;
        }
    }

    private final NavigableMap<Integer, Run> byFirst = new TreeMap<>();
    private final NavigableSet<Run> byCount =
            new TreeSet<>(Comparator.comparingInt(Run::count).thenComparingInt(Run::first));
    private int count;

    private FreeRanges() {}

    static FreeRanges of(int first, int count) {
        FreeRanges ranges = new FreeRanges();
        ranges.add(first, count);
        return ranges;
    }

    int count() {
        return count;
    }

    /** Takes the start of the shortest run that has so many numbers. If there is none, takes the longest whole. */
    Run takeUpTo(int wanted) {
        Run fitting = byCount.ceiling(new Run(/* first= */ 0, wanted));
        Run taken = fitting == null ? byCount.last() : new Run(fitting.first, wanted);
        remove(taken.first, taken.count);
        return taken;
    }

    boolean hasRunOf(int wanted) {
        return !byCount.isEmpty() && byCount.last().count >= wanted;
    }

    /** All the numbers must be free. */
    void remove(int first, int removed) {
        Run around = runUpTo(first);
        unlink(around);
        link(new Run(around.first, first - around.first));
        link(new Run(first + removed, around.end() - first - removed));
    }

    void add(int first, int added) {
        Run merged = new Run(first, added);
        Run before = runUpTo(first);
        if (before.end() == first) {
            unlink(before);
            merged = new Run(before.first, before.count + added);
        }
        Run after = byFirst.get(first + added);
        if (after != null) {
            unlink(after);
            merged = new Run(merged.first, merged.count + after.count);
        }
        link(merged);
    }

    /** The last run that starts no later than the number, or else an empty one. */
    private Run runUpTo(int number) {
        Map.Entry<Integer, Run> entry = byFirst.floorEntry(number);
        return entry == null ? new Run(number, /* count= */ 0) : entry.getValue();
    }

    private void link(Run run) {
        if (run.count > 0) {
            byFirst.put(run.first, run);
            byCount.add(run);
            count += run.count;
        }
    }

    private void unlink(Run run) {
        byFirst.remove(run.first);
        byCount.remove(run);
        count -= run.count;
    }
}
