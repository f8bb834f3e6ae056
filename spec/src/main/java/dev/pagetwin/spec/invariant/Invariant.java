package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import java.util.Set;

/**
 * A named property that must hold in every state of the model, or for every step. An invariant is declared by a chain
 * of calls:
 *
 * <p>{@code Invariant.named(name).says(sentence).harm(text).onKernels(check).checkedBy(rule)}
 *
 * <p>The rule is the code that checks the property. It calls {@link Checks#expect} once for each place to which the
 * property applies, such as each present PTE.
 *
 * @param sentence the property in one positive sentence
 * @param harm what a user would see if the property were broken; empty if there is no immediate effect. {@code {0}} and
 *     {@code {1}} stand for the place, as in {@code "{0} reads wrong data at {1}"}. Reports use this text whatever
 *     the cause of the violation, so it must not name a particular system call or store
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
    /** A trait of an invariant that changes how it is tested. */
    public enum Attribute {
        /**
         * The rule counts the users of each page or swap slot, which takes quadratic time. The checker may skip the
         * rule in a large state, if the implementation's mappings and counters are known to equal the specification's.
         */
        COUNTS_HOLDERS,
        /** A violation may leak memory. So when it is replayed on a real kernel, the slow check for leaks runs too. */
        SHOWS_AS_LEAK,
        /** A violation makes a process read a wrong value, which a C reproducer can detect. */
        SHOWS_AS_WRONG_READ
    }

    public sealed interface Rule {}

    @FunctionalInterface
    public non-sealed interface StateRule extends Rule {
        void judge(Machine m, Accounting accounting, Checks checks);
    }

    /**
     * The rule of a property of steps. It runs for every step that a search tries, so for speed it should skip the
     * parts of the state that have not changed.
     */
    @FunctionalInterface
    public non-sealed interface StepRule extends Rule {
        void judge(TakenStep step, Checks checks);
    }

    public boolean isAboutSteps() {
        return rule instanceof StepRule;
    }

    public void judge(Machine m, Accounting accounting, Checks checks) {
        if (rule instanceof StateRule stateRule) {
            stateRule.judge(m, accounting, checks);
        }
    }

    /** Skips a step that was rejected. */
    public void judge(TakenStep step, Checks checks) {
        if (rule instanceof StepRule stepRule && !(step.result() instanceof Result.Rejected)) {
            stepRule.judge(step, checks);
        }
    }

    static Builder named(String name) {
        return new Builder(name, /* sentence= */ "", /* harm= */ "", /* risk= */ "", Set.of());
    }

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
