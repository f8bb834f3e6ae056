package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/**
 * A named property of every state.
 *
 * @param sentence the property in one positive sentence
 * @param harm the user-visible effect of a violation, with {@code {0}} and {@code {1}} for its location; empty if there
 *     is no immediate effect
 * @param risk like {@code harm}, for damage that has not happened yet but may follow; empty if none
 */
public record Invariant(String name, String sentence, String harm, String risk, Rule rule) {
    /** Reports every place where the precondition holds, and whether the property does. */
    @FunctionalInterface
    public interface Rule {
        void judge(Machine m, Accounting accounting, Checks checks);
    }

    /** Applies the rule to a state. */
    public void judge(Machine m, Accounting accounting, Checks checks) {
        rule.judge(m, accounting, checks);
    }

    static Builder named(String name) {
        return new Builder(name, "", "", "");
    }

    record Builder(String name, String sentence, String harm, String risk) {
        Builder says(String text) {
            return new Builder(name, text, harm, risk);
        }

        Builder harm(String text) {
            return new Builder(name, sentence, text, risk);
        }

        Builder risk(String text) {
            return new Builder(name, sentence, harm, text);
        }

        Invariant checkedBy(Rule rule) {
            return new Invariant(name, sentence, harm, risk, rule);
        }
    }
}
