package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import java.util.List;

/**
 * A named property of the events within one step and of the resulting page tables.
 *
 * @param sentence the property in one positive sentence
 * @param harm the user-visible effect of a violation, with {@code {0}} and {@code {1}} for its location; empty if there
 *     is no immediate effect
 */
public record Monitor(String name, String sentence, String harm, Rule rule) {
    /** Reports every time the precondition held, and whether the property did. */
    @FunctionalInterface
    public interface Rule {
        void judge(Machine before, List<HardwareEvent> events, Checks checks);
    }

    /** Applies the rule to the events of one step, in order, and the state before it. */
    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        rule.judge(before, events, checks);
    }
}
