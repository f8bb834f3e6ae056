package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.vm.Footprint;
import dev.pagetwin.checker.kernel.vm.Footprint.Touch;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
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

    /** In instructions. A recorded time is late by the rest of each block that a page fault has cut short. */
    private static final int MARGIN = 100;

    private static final int NEVER = Integer.MAX_VALUE;

    private final boolean complete;
    private final List<Touch> touches = new ArrayList<>();

    /** For each touch, what it does to a lock, or null. */
    private final List<@Nullable KernelCode> locking = new ArrayList<>();

    /** By ascending location, so that one pass finds those of two calls. */
    private final Use[] uses;

    /** When the call first does something to one location, as indexes of its touches. */
    private static final class Use {
        final long location;
        final List<Integer> all = new ArrayList<>();

        /** Whether it starts by overwriting it, as with a new object. */
        final boolean blind;

        final int touches;
        int writes = NEVER;
        int locks = NEVER;
        int locksForItself = NEVER;
        int spins = NEVER;

        Use(long location, boolean blind, int touches) {
            this.location = location;
            this.blind = blind;
            this.touches = touches;
        }

        void add(int index, boolean write, @Nullable KernelCode lock) {
            all.add(index);
            writes = Math.min(writes, write ? index : NEVER);
            locksForItself = Math.min(locksForItself, lock == KernelCode.LOCK ? index : NEVER);
            spins = Math.min(spins, lock == KernelCode.SPIN_LOCK ? index : NEVER);
            locks = Math.min(locks, lock == KernelCode.LOCK || lock == KernelCode.SHARED_LOCK ? index : NEVER);
        }

        /** Where the call has to wait once another has done this to the lock. */
        int waitsAfter(KernelCode lock) {
            return switch (lock) {
                case LOCK -> locks;
                case SHARED_LOCK -> locksForItself;
                case SPIN_LOCK -> spins;
                default -> NEVER;
            };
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
        this.complete = footprint.complete();
        Map<Long, Use> byLocation = new HashMap<>();
        Map<Long, Boolean> claimed = new HashMap<>();
        for (Touch touch : footprint.touches()) {
            boolean bookkeeping = code.is(KernelCode.BOOKKEEPING, touch.instruction())
                    || code.is(KernelCode.BOOKKEEPING, touch.caller());
            claimed.putIfAbsent(touch.location() / LINE, bookkeeping && touch.writes());
            if (!bookkeeping && !claimed.getOrDefault(touch.location() / LINE, false)) {
                int index = touches.size();
                KernelCode lock = code.locking(touch.instruction());
                touches.add(touch);
                locking.add(lock);
                byLocation
                        .computeIfAbsent(touch.location(), location -> new Use(location, touch.blind(), index))
                        .add(index, touch.writes(), lock);
            }
        }
        this.uses = byLocation.values().stream()
                .sorted(Comparator.comparingLong(use -> use.location))
                .toArray(Use[]::new);
    }

    boolean isEmpty() {
        return touches.isEmpty();
    }

    /**
     * The distinct moments at which a rival can preempt this call, so that neither simply comes first: one after each
     * section with a conflict, if another conflict follows.
     *
     * @param throughMmu whether the rival is a memory access. That reads the page tables, and does not need the kernel.
     */
    List<Point> points(Conflicts rival, boolean throughMmu) {
        List<Touch> conflicts = new ArrayList<>();
        conflictsWith(rival, throughMmu, false).stream().forEach(i -> conflicts.add(touches.get(i)));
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
        List<Point> points = new ArrayList<>();
        Map<Long, Integer> turns = new HashMap<>();
        for (int i : conflictsWith(rival, throughMmu, true).stream().toArray()) {
            Touch touch = touches.get(i);
            Touch after = i + 1 < touches.size() ? touches.get(i + 1) : null;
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

    /**
     * A moment shortly before the section that runs at this time, and one within it, whatever the rival.
     *
     * @param site that of the first point; the second gets the next number
     */
    List<Point> pointsAround(int time, long site) {
        int start = time;
        int section = -1;
        for (Touch touch : touches) {
            if (touch.time() != Footprint.NO_TIME && touch.time() <= time && touch.section() != section) {
                start = touch.time();
                section = touch.section();
            }
        }
        return List.of(
                new Point(Math.max(0, start - MARGIN), site, true, List.of()),
                new Point((start + time) / 2, site + 1, true, List.of()));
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
    private BitSet conflictsWith(Conflicts rival, boolean throughMmu, boolean spinlocks) {
        @Nullable Use[] shared = sharedWith(rival);
        BitSet conflicts = new BitSet();
        Map<Use, Integer> barriers = new HashMap<>();
        int reach = NEVER;
        for (int i = 0; i < shared.length; i++) {
            Use theirs = shared[i];
            if (throughMmu && touches.get(i).table() && touches.get(i).writes()) {
                conflicts.set(i);
            } else if (theirs != null) {
                KernelCode lock = locking.get(i);
                if (lock != null && (spinlocks || lock != KernelCode.SPIN_LOCK && lock != KernelCode.SPIN_UNLOCK)) {
                    barriers.put(theirs, theirs.waitsAfter(lock));
                    barriers.remove(theirs, NEVER);
                    reach = barriers.isEmpty() ? NEVER : Collections.min(barriers.values());
                }
                if ((touches.get(i).writes() ? theirs.touches : theirs.writes) < reach) {
                    conflicts.set(i);
                }
            }
        }
        return conflicts;
    }

    /** For each touch, the rival's use of its location. Null if neither call writes there, or both start by overwriting. */
    private @Nullable Use[] sharedWith(Conflicts rival) {
        @Nullable Use[] shared = new Use[touches.size()];
        for (int i = 0, j = 0; i < uses.length && j < rival.uses.length; ) {
            Use ours = uses[i];
            Use theirs = rival.uses[j];
            if (ours.location == theirs.location
                    && Math.min(ours.writes, theirs.writes) != NEVER
                    && !(ours.blind && theirs.blind)) {
                ours.all.forEach(index -> shared[index] = theirs);
            }
            i += ours.location <= theirs.location ? 1 : 0;
            j += theirs.location <= ours.location ? 1 : 0;
        }
        return shared;
    }
}
