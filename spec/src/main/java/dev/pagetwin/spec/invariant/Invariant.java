package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import java.util.Set;

/**
 * A named property that must hold in every state, or for every step. A declaration is a chain of calls:
 *
 * <p>{@code Invariant.named(name).says(sentence).harm(text).onKernels(check).checkedBy(rule)}
 *
 * <p>The rule calls {@link Checks#expect} once for each place to which the property applies. {@link Invariants} lists
 * all declarations.
 *
 * @param sentence the property in one positive sentence
 * @param harm the user-visible effect of a violation, with {@code {0}} and {@code {1}} for its location; empty if there
 *     is no immediate effect. This text is the headline of a report, so it must be true of every run that breaks the
 *     property. Therefore it must not name a particular system call or store
 * @param risk like {@code harm}, for damage that has not happened yet but may follow; empty if none
 * @param onKernels how the property is checked on a real kernel, or why it is not
 */
public record Invariant(
        String name,
        String sentence,
        String harm,
        String risk,
        Set<Attribute> attributes,
        KernelCheck onKernels,
        Rule rule) {
    /** A fact about an invariant that changes how it is tested. */
    public enum Attribute {
        /**
         * The rule counts the users of each page or swap slot, which takes quadratic time. It reads only mappings and
         * counters, which do not depend on the design under test. So in a large state, the checker skips the rule if it
         * already knows that the mappings and counters equal those of the specification.
         */
        COUNTS_HOLDERS,
        /** A violation may leak memory, so its replay on a kernel includes the slow leak check. */
        SHOWS_AS_LEAK,
        /** A violation makes a process read a wrong value, which a C reproducer can detect. */
        SHOWS_AS_WRONG_READ
    }

    /**
     * The code that checks a property. It reports each place to which the property applies, and whether it holds there.
     */
    public sealed interface Rule {}

    /** The rule of a property of states. */
    @FunctionalInterface
    public non-sealed interface StateRule extends Rule {
        void judge(Machine m, Accounting accounting, Checks checks);
    }

    /**
     * The rule of a property of steps. It runs for each transition of a search, so it should skip the parts of the
     * state that have not changed.
     */
    @FunctionalInterface
    public non-sealed interface StepRule extends Rule {
        void judge(TakenStep step, Checks checks);
    }

    public boolean isAboutSteps() {
        return rule instanceof StepRule;
    }

    /** Applies the rule to a state, if it is about states. */
    public void judge(Machine m, Accounting accounting, Checks checks) {
        if (rule instanceof StateRule stateRule) {
            stateRule.judge(m, accounting, checks);
        }
    }

    /** Applies the rule to a step, if it is about steps. A rejected step is skipped, since it has not happened. */
    public void judge(TakenStep step, Checks checks) {
        if (rule instanceof StepRule stepRule && !(step.result() instanceof Result.Rejected)) {
            stepRule.judge(step, checks);
        }
    }

    static Builder named(String name) {
        return new Builder(name, /* sentence= */ "", /* harm= */ "", /* risk= */ "", Set.of());
    }

    /** A declaration in progress. Each method sets the component of {@link Invariant} that it is named after. */
    record Builder(String name, String sentence, String harm, String risk, Set<Attribute> attributes) {
        Builder says(String text) {
            return new Builder(name, text, harm, risk, attributes);
        }

        Builder harm(String text) {
            return new Builder(name, sentence, text, risk, attributes);
        }

        Builder risk(String text) {
            return new Builder(name, sentence, harm, text, attributes);
        }

        Builder with(Attribute... values) {
            return new Builder(name, sentence, harm, risk, Set.of(values));
        }

        LastStep onKernels(KernelCheck check) {
            return rule -> new Invariant(name, sentence, harm, risk, attributes, check, rule);
        }
    }

    /**
     * The end of a declaration, which takes the rule. Only {@link Builder#onKernels} returns this type, so a
     * declaration without {@code onKernels} does not compile.
     */
    interface LastStep {
        Invariant withRule(Rule rule);

        default Invariant checkedBy(StateRule rule) {
            return withRule(rule);
        }

        default Invariant checkedOnSteps(StepRule rule) {
            return withRule(rule);
        }
    }
}
