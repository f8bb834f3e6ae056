package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.vm.Footprint;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.search.state.Dice;
import java.util.List;

/**
 * The timing of a call that runs alone, in instructions from its start.
 *
 * @param points the moments at which it drops a lock or runs changed code
 * @param footprint empty unless the VM records them
 */
public record Profile(List<Trace.Point> points, int length, Footprint footprint) {
    /** The window of a race mostly opens within this many instructions of the code that forgot it. */
    private static final int NEAR = 4000;

    /** About the instructions that it takes to find a page table and lock it. */
    private static final int LOCKING = 300;

    public boolean runsPatch() {
        return points.stream().anyMatch(Trace.Point::inPatch);
    }

    /**
     * Draws a moment just before some changed code, or before the lock that it holds, so that it finds what another
     * thread has done.
     */
    public int drawBeforePatch(Dice dice) {
        List<Trace.Point> changed = points.stream().filter(Trace.Point::inPatch).toList();
        return changed.isEmpty() ? draw(dice) : dice.of(changed).delay() - dice.below(dice.oneIn(4) ? NEAR : LOCKING);
    }

    /**
     * Draws a moment for an interrupt. Each is possible, but those near changed code and after an unlock are more
     * likely.
     */
    public int draw(Dice dice) {
        List<Trace.Point> changed = points.stream().filter(Trace.Point::inPatch).toList();
        if (!changed.isEmpty() && !dice.oneIn(4)) {
            int distance = dice.oneIn(2) ? dice.logarithmic(NEAR) : dice.below(NEAR);
            return Math.max(0, dice.of(changed).delay() + dice.of(-1, -1, 1) * distance);
        }
        return points.isEmpty() || dice.oneIn(3)
                ? dice.below(length + 1)
                : dice.of(points).delay();
    }
}
