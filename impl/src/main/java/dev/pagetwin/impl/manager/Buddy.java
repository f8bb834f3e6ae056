package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import java.util.Arrays;
import java.util.function.IntPredicate;

/** A buddy allocator of frames or slots. A run of order n is 2^n numbers from a multiple of 2^n. */
final class Buddy {
    static final int NONE = -1;

    private final Thresholds thresholds;
    private final int maxOrder;
    private final int start;
    private final int end;

    private final int[] heads;

    // These three are indexed by a run's first number, less start.
    private final int[] next;
    private final int[] previous;
    private final byte[] orderIfFree;

    private int freeCount;

    /** All numbers from {@code start} to before {@code end} are free. */
    static Buddy of(int start, int end, Geometry geometry) {
        Buddy buddy = new Buddy(start, end, geometry);
        // Downwards, so that low numbers are allocated first.
        for (int number = end - 1; number >= start; number--) {
            buddy.free(number);
        }
        return buddy;
    }

    private Buddy(int start, int end, Geometry geometry) {
        thresholds = geometry.thresholds();
        maxOrder = Math.max(thresholds.of(Threshold.BUDDY_ORDER), geometry.order());
        heads = new int[maxOrder + 1];
        this.start = start;
        this.end = end;
        next = new int[end - start];
        previous = new int[end - start];
        orderIfFree = new byte[end - start];
        Arrays.fill(heads, NONE);
        Arrays.fill(orderIfFree, (byte) NONE);
    }

    int freeCount() {
        return freeCount;
    }

    boolean isFree(int number) {
        return freeRunAround(number, /* minOrder= */ 0) != NONE;
    }

    /** The first number from {@code from} on that is not free, or NONE. */
    int nextTaken(int from) {
        int number = from;
        while (number < end) {
            int run = freeRunAround(number, /* minOrder= */ 0);
            if (run == NONE) {
                return number;
            }
            number = run + (1 << orderIfFree[run - start]);
        }
        return NONE;
    }

    /** Allocates a run out of the smallest free one that is large enough, or returns NONE. */
    int take(int order) {
        for (int found = order; found <= maxOrder; found++) {
            int run = heads[found];
            if (run != NONE) {
                return cut(run, run, order);
            }
        }
        return NONE;
    }

    /** Like {@link #take(int)}, but puts each run back at the tail of its list until {@code accepts} likes one. */
    int take(int order, IntPredicate accepts) {
        for (int found = order; found <= maxOrder; found++) {
            int first = heads[found];
            while (heads[found] != NONE) {
                int run = heads[found];
                if (accepts.test(run)) {
                    return cut(run, run, order);
                }
                heads[found] = next[run - start];
                if (heads[found] == first) {
                    break;
                }
            }
        }
        return NONE;
    }

    boolean takeAt(int wanted, int order) {
        int run = wanted % (1 << order) == 0 ? freeRunAround(wanted, order) : NONE;
        if (run != NONE) {
            cut(run, wanted, order);
        }
        return run != NONE;
    }

    void free(int number) {
        int run = number;
        int order = 0;
        while (order < maxOrder && isFreeRun(run ^ 1 << order, order)) {
            unlink(run ^ 1 << order);
            run &= ~(1 << order);
            order++;
        }
        link(run, order);
    }

    private int freeRunAround(int number, int minOrder) {
        for (int order = minOrder; order <= maxOrder; order++) {
            int run = number & -(1 << order);
            if (isFreeRun(run, order)) {
                return run;
            }
        }
        return NONE;
    }

    private boolean isFreeRun(int run, int order) {
        return run >= start && run < end && orderIfFree[run - start] == order;
    }

    private int cut(int run, int wanted, int order) {
        int runOrder = orderIfFree[run - start];
        thresholds.reach(Threshold.BUDDY_ORDER, /* isAbove= */ runOrder == maxOrder);
        unlink(run);
        for (int half = runOrder - 1; half >= order; half--) {
            int halfWithWanted = wanted & -(1 << half);
            link(halfWithWanted ^ 1 << half, half);
        }
        return wanted;
    }

    private void link(int run, int order) {
        int head = heads[order];
        if (head == NONE) {
            next[run - start] = run;
            previous[run - start] = run;
        } else {
            int tail = previous[head - start];
            next[run - start] = head;
            previous[run - start] = tail;
            next[tail - start] = run;
            previous[head - start] = run;
        }
        heads[order] = run;
        orderIfFree[run - start] = (byte) order;
        freeCount += 1 << order;
    }

    private void unlink(int run) {
        int order = orderIfFree[run - start];
        int after = next[run - start];
        if (after == run) {
            heads[order] = NONE;
        } else {
            int before = previous[run - start];
            next[before - start] = after;
            previous[after - start] = before;
            if (heads[order] == run) {
                heads[order] = after;
            }
        }
        orderIfFree[run - start] = NONE;
        freeCount -= 1 << order;
    }
}
