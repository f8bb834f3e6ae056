package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.vm.Footprint;
import dev.pagetwin.checker.kernel.vm.Footprint.Touch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The shared memory that a call uses. Two calls conflict where both touch a location and one of them writes it. */
final class Conflicts {
    /** An allocator does not touch all of a new object or {@code struct page}, so it claims so many bytes at a time. */
    private static final int LINE = 64;

    /** Of a loop, only the first turns are preempted. */
    private static final int POINTS_PER_SITE = 2;

    private static final int NEVER = Integer.MAX_VALUE;

    private final KernelCode.Instructions code;
    private final boolean complete;
    private final List<Touch> touches = new ArrayList<>();
    private final Map<Long, Use> uses = new HashMap<>();

    /** When the call first does something to one location, as indexes of its touches. */
    private static final class Use {
        /** Whether it starts by overwriting it, as with a new object. */
        final boolean blind;

        final int touches;
        int writes = NEVER;
        int locks = NEVER;
        int locksForItself = NEVER;
        int spins = NEVER;

        Use(boolean blind, int touches) {
            this.blind = blind;
            this.touches = touches;
        }
    }

    /**
     * A moment between two conflicting accesses.
     *
     * @param time in instructions from the start of the call
     * @param site identifies the code of the earlier access
     * @param splitsLocation whether one location conflicts both before and after it, as a check and its use do
     * @param locations those of the conflicts just before and after it
     */
    record Point(int time, long site, boolean splitsLocation, List<Long> locations) {}

    /**
     * Memory that bookkeeping writes first is left out. Two calls that start in one state get the same pages and objects
     * from the allocators, which they do not when they race.
     */
    Conflicts(Footprint footprint, KernelCode.Instructions code) {
        this.code = code;
        this.complete = footprint.complete();
        Map<Long, Boolean> claimed = new HashMap<>();
        for (Touch touch : footprint.touches()) {
            boolean bookkeeping = code.is(KernelCode.BOOKKEEPING, touch.instruction())
                    || code.is(KernelCode.BOOKKEEPING, touch.caller());
            claimed.putIfAbsent(touch.location() / LINE, bookkeeping && touch.writes());
            if (!bookkeeping && !claimed.getOrDefault(touch.location() / LINE, false)) {
                add(touch);
            }
        }
    }

    boolean isEmpty() {
        return touches.isEmpty();
    }

    private void add(Touch touch) {
        int index = touches.size();
        touches.add(touch);
        Use use = uses.computeIfAbsent(touch.location(), any -> new Use(touch.blind(), index));
        use.writes = Math.min(use.writes, touch.writes() ? index : NEVER);
        boolean exclusive = code.is(KernelCode.LOCK, touch.instruction());
        use.locksForItself = Math.min(use.locksForItself, exclusive ? index : NEVER);
        use.spins = Math.min(use.spins, code.is(KernelCode.SPIN_LOCK, touch.instruction()) ? index : NEVER);
        use.locks =
                Math.min(use.locks, exclusive || code.is(KernelCode.SHARED_LOCK, touch.instruction()) ? index : NEVER);
    }

    /**
     * The distinct moments at which a rival can preempt this call, so that neither simply comes first: one after each
     * section with a conflict, if another conflict follows.
     *
     * @param throughMmu whether the rival is a memory access. That reads the page tables, and does not need the kernel.
     */
    List<Point> points(Conflicts rival, boolean throughMmu) {
        List<Touch> conflicts = conflictsWith(rival, throughMmu, false);
        if (throughMmu && !conflicts.isEmpty()) {
            // Whatever the call does after its last conflict may still concern the page.
            conflicts.add(touches.get(touches.size() - 1));
        }
        Map<Long, Integer> lastSection = new HashMap<>();
        conflicts.forEach(touch -> lastSection.put(touch.location(), touch.section()));
        List<Point> points = new ArrayList<>();
        Map<Long, Integer> turns = new HashMap<>();
        Set<Long> open = new HashSet<>();
        for (int i = 0, first = 0; i + 1 < conflicts.size(); i++) {
            Touch touch = conflicts.get(i);
            if (lastSection.getOrDefault(touch.location(), 0) == touch.section()) {
                open.remove(touch.location());
            } else {
                open.add(touch.location());
            }
            if (conflicts.get(i + 1).section() != touch.section()) {
                if (touch.time() != Footprint.NO_TIME && Novelty.count(turns, site(touch)) <= POINTS_PER_SITE) {
                    // An interrupt anywhere in a section preempts the thread at its end.
                    points.add(new Point(
                            (conflicts.get(first).time() + touch.time()) / 2,
                            site(touch),
                            !open.isEmpty(),
                            conflicts.subList(first, i + 2).stream()
                                    .map(Touch::location)
                                    .toList()));
                }
                first = i + 1;
            }
        }
        return points;
    }

    /**
     * The further moments at which a rival on another CPU can come in: after each conflict in a section. Only what it does
     * without the locks that are held there counts.
     */
    List<Point> pointsInSections(Conflicts rival, boolean throughMmu) {
        Map<Touch, Touch> next = new IdentityHashMap<>();
        for (int i = 0; i + 1 < touches.size(); i++) {
            next.put(touches.get(i), touches.get(i + 1));
        }
        List<Point> points = new ArrayList<>();
        Map<Long, Integer> turns = new HashMap<>();
        for (Touch touch : conflictsWith(rival, throughMmu, true)) {
            Touch after = next.get(touch);
            if (after != null
                    && after.section() == touch.section()
                    && touch.time() != Footprint.NO_TIME
                    && Novelty.count(turns, site(touch)) <= POINTS_PER_SITE) {
                // A later write to the same location is no touch of its own, so the window may close soon.
                int time = Math.min(touch.time() + 2, after.time() - 1);
                points.add(new Point(time, site(touch), true, List.of(touch.location())));
            }
        }
        return points;
    }

    /** The time of one access in each section, whatever the rival. Null if some are not known. */
    @Nullable
    List<Integer> sections() {
        Set<Integer> seen = new HashSet<>();
        return !complete
                ? null
                : touches.stream()
                        .filter(touch -> seen.add(touch.section()))
                        .map(Touch::time)
                        .toList();
    }

    /** For each location, the least value that a function has at the times of its accesses. */
    Map<Long, Integer> leastByLocation(IntUnaryOperator ofTime) {
        Map<Long, Integer> least = new HashMap<>();
        touches.forEach(touch -> least.put(
                touch.location(),
                Math.min(least.getOrDefault(touch.location(), NEVER), ofTime.applyAsInt(touch.time()))));
        return least;
    }

    private static long site(Touch touch) {
        return (long) touch.caller() << Integer.SIZE | touch.instruction();
    }

    /** A rival gets only as far as the first sleeping lock that this call holds against it, or also the first spinlock. */
    private List<Touch> conflictsWith(Conflicts rival, boolean throughMmu, boolean spinlocks) {
        List<Touch> conflicts = new ArrayList<>();
        Map<Long, Integer> barriers = new HashMap<>();
        int reach = NEVER;
        for (Touch touch : touches) {
            Use theirs = rival.uses.get(touch.location());
            Use ours = uses.get(touch.location());
            if (throughMmu && touch.table() && touch.writes()) {
                conflicts.add(touch);
                continue;
            }
            if (theirs == null || ours == null) {
                continue;
            }
            boolean exclusive = code.is(KernelCode.LOCK, touch.instruction());
            boolean locks = exclusive || code.is(KernelCode.SHARED_LOCK, touch.instruction());
            boolean spins = spinlocks && code.is(KernelCode.SPIN_LOCK, touch.instruction());
            boolean unlocks = code.is(KernelCode.UNLOCK, touch.instruction())
                    || spinlocks && code.is(KernelCode.SPIN_UNLOCK, touch.instruction());
            if (locks || spins || unlocks) {
                barriers.put(
                        touch.location(),
                        spins ? theirs.spins : exclusive ? theirs.locks : locks ? theirs.locksForItself : NEVER);
                reach = barriers.values().stream()
                        .mapToInt(Integer::intValue)
                        .min()
                        .orElse(NEVER);
            }
            if (!(ours.blind && theirs.blind) && (touch.writes() ? theirs.touches : theirs.writes) < reach) {
                conflicts.add(touch);
            }
        }
        return conflicts;
    }
}
