package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.vm.Footprint;
import dev.pagetwin.checker.kernel.vm.Footprint.Touch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The shared memory that a call uses. Two calls conflict where both touch a location and one of them writes it. */
final class Conflicts {
    /** An allocator does not touch all of a new object or {@code struct page}, so it claims so many bytes at a time. */
    private static final int LINE = 64;

    /** Of a loop, only the first turns are preempted. */
    private static final int POINTS_PER_SITE = 2;

    private static final int NEVER = Integer.MAX_VALUE;

    private final KernelCode.Instructions code;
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
     */
    record Point(int time, long site, boolean splitsLocation) {}

    /**
     * Memory that bookkeeping writes first is left out. Two calls that start in one state get the same pages and objects
     * from the allocators, which they do not when they race.
     */
    Conflicts(Footprint footprint, KernelCode.Instructions code) {
        this.code = code;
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
        List<Touch> conflicts = conflictsWith(rival, throughMmu);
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
                long site = (long) touch.caller() << Integer.SIZE | touch.instruction();
                if (touch.time() != Footprint.NO_TIME && Novelty.count(turns, site) <= POINTS_PER_SITE) {
                    // An interrupt anywhere in a section preempts the thread at its end.
                    points.add(new Point((conflicts.get(first).time() + touch.time()) / 2, site, !open.isEmpty()));
                }
                first = i + 1;
            }
        }
        return points;
    }

    /** A rival gets only as far as the first sleeping lock that this call holds against it. */
    private List<Touch> conflictsWith(Conflicts rival, boolean throughMmu) {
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
            if (locks || code.is(KernelCode.UNLOCK, touch.instruction())) {
                barriers.put(touch.location(), exclusive ? theirs.locks : locks ? theirs.locksForItself : NEVER);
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
