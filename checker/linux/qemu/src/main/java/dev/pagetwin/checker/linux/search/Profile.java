package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.vm.Footprint;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.search.state.Dice;
import java.util.List;

/**
 * The timing of a call that runs without a race, in instructions from its start.
 *
 * @param footprint empty unless the VM records it
 */
public record Profile(List<Trace.Point> points, int length, Footprint footprint) {
    /** A race window mostly opens within this many instructions of the code that has the bug. */
    private static final int NEAR_INSTRUCTIONS = 4000;

    /** About the instructions that it takes to find a page table and lock it. */
    private static final int LOCKING_INSTRUCTIONS = 300;

    public boolean runsPatch() {
        return points.stream().anyMatch(Trace.Point::inPatch);
    }

    /** Draws a moment just before changed code or its lock, so that the code finds what another thread has done. */
    public int drawBeforePatch(Dice dice) {
        List<Trace.Point> changed = points.stream().filter(Trace.Point::inPatch).toList();
        if (changed.isEmpty()) {
            return draw(dice);
        }
        int changedCodeTime = dice.of(changed).delay();
        int maxLead = dice.oneIn(4) ? NEAR_INSTRUCTIONS : LOCKING_INSTRUCTIONS;
        return changedCodeTime - dice.below(maxLead);
    }

    /** Each moment is possible, but those near changed code and after an unlock are more likely. */
    public int draw(Dice dice) {
        List<Trace.Point> changed = points.stream().filter(Trace.Point::inPatch).toList();
        if (!changed.isEmpty() && !dice.oneIn(4)) {
            int distance = dice.oneIn(2) ? dice.logUniformUpTo(NEAR_INSTRUCTIONS) : dice.below(NEAR_INSTRUCTIONS);
            int changedCodeTime = dice.of(changed).delay();
            int direction = dice.of(-1, -1, 1);
            return Math.max(0, changedCodeTime + direction * distance);
        }
        return points.isEmpty() || dice.oneIn(3)
                ? dice.below(length + 1)
                : dice.of(points).delay();
    }
}
