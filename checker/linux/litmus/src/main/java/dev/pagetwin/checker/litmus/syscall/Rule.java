package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * What the specification of system calls says about one type of call, such as mmap or a load. The rule of munmap, for
 * example, says that the call must return 0, and that each of its pages is a hole afterwards:
 *
 * <pre>{@code
 * Rule.succeedingWithEffect(Rule.ALWAYS, Rule.changingEachPage(page -> Page.HOLE))
 * }</pre>
 *
 * <p>A call is <em>defined</em> if the conditions {@code precondition} and {@code specificationCovers} both hold. The
 * rule then predicts what the call does. After the call has run on a real kernel, {@link SyscallOracle} applies first
 * the judge, and then the effect.
 *
 * <p>We know before a test program runs whether all its calls are defined. The reason is that the conditions look at
 * VMAs, not at the contents of pages. VMAs change only through effects, which do not depend on what the kernel answers.
 *
 * @param precondition what Linux requires; without it the call fails or does something else
 * @param specificationCovers whether this specification and the test program can handle the call. Linux may accept
 *     calls that they cannot handle
 * @param judge checks what the process has observed, and updates the state to match. After a load has read 7, for
 *     example, the page is known to hold 7
 * @param effect the changes to the state that happen whatever the process observed
 */
record Rule(
        BiPredicate<Memory, Call> precondition,
        BiPredicate<Memory, Call> specificationCovers,
        Judge judge,
        BiFunction<Memory, Call, Memory> effect) {
    static final BiPredicate<Memory, Call> ALWAYS = (_, _) -> true;
    static final BiFunction<Memory, Call, Memory> NO_EFFECT = (memory, _) -> memory;

    /** The judge of a call that may return anything. */
    static final Judge ANY_RESULT = (memory, _, _) -> memory;

    /** Like {@link #ANY_RESULT}, but a separate object: {@link #isInvisible} recognises a rule by this judge. */
    private static final Judge ANY_RESULT_OF_INVISIBLE_CALL = (memory, _, _) -> memory;

    /** A call that is invisible to the process: it must change no data, tag or VMA, and may return anything. */
    static final Rule INVISIBLE = checkingObservation(ALWAYS, ANY_RESULT_OF_INVISIBLE_CALL);

    /** A folio split, which is invisible too. */
    static final Rule SPLIT = INVISIBLE.definedOnlyIf(Rule::isSplitOrderAlwaysSupported);

    /** A call that is never defined. Only the last condition matters, which is always false. */
    static final Rule UNDEFINED = succeedingWithEffect(ALWAYS, NO_EFFECT).definedOnlyIf(ALWAYS.negate());

    /** Checks what a call has observed, and returns the state that remains possible. */
    interface Judge {
        /** @throws Violation if the call may not give this observation in this state */
        Memory apply(Memory memory, Call call, Observation seen) throws Violation;
    }

    // ---- Ways to build a rule.

    /** The rule of a call that changes no VMA, and whose observation {@code judge} checks. */
    static Rule checkingObservation(BiPredicate<Memory, Call> precondition, Judge judge) {
        return new Rule(precondition, ALWAYS, judge, NO_EFFECT);
    }

    /** The rule of a call that must return 0, and has this effect. */
    static Rule succeedingWithEffect(BiPredicate<Memory, Call> precondition, BiFunction<Memory, Call, Memory> effect) {
        return new Rule(precondition, ALWAYS, (memory, _, seen) -> requireResult(0, memory, seen), effect);
    }

    /** Returns this rule with one more precondition. */
    Rule withPrecondition(BiPredicate<Memory, Call> more) {
        return new Rule(precondition.and(more), specificationCovers, judge, effect);
    }

    /** Returns this rule, narrowed so that the specification covers only the calls for which {@code more} holds. */
    Rule definedOnlyIf(BiPredicate<Memory, Call> more) {
        return new Rule(precondition, specificationCovers.and(more), judge, effect);
    }

    // ---- Questions about a rule.

    /** Whether this rule is {@link #INVISIBLE}, or derived from it. */
    boolean isInvisible() {
        return judge == ANY_RESULT_OF_INVISIBLE_CALL;
    }

    /** Whether the judge is {@link #ANY_RESULT}. False for invisible calls: ask {@link #isInvisible} for those. */
    boolean acceptsAnyResult() {
        return judge == ANY_RESULT;
    }

    /** Whether the effect is {@link #NO_EFFECT}. The judge may still change the state. */
    boolean hasNoFixedEffect() {
        return effect == NO_EFFECT;
    }

    // ---- Common conditions, judges and effects, from which other classes build their rules.

    /** Whether the VMA of every page that the call names passes the test. */
    static BiPredicate<Memory, Call> everyVma(Predicate<Vma> test) {
        return (memory, call) -> memory.allVmasMatch(call.range(), test);
    }

    /** Whether the call runs without {@code fail-nth=}, which makes its n-th allocation fail. */
    static boolean hasNoInjectedFailure(Memory memory, Call call) {
        return !call.has(Arg.FAIL_NTH);
    }

    /** Whether the call runs without an injected allocation failure, a memory cgroup limit and injected I/O errors. */
    static boolean hasNoInjectedFailureOrLimit(Memory memory, Call call) {
        return hasNoInjectedFailure(memory, call)
                && !memory.setup().has(Arg.LIMIT)
                && !memory.setup().has(Arg.IO_ERRORS);
    }

    static boolean isNotHugetlb(Memory memory, Call call) {
        return !memory.usesHugetlb();
    }

    /** Every kernel can split any folio to order 0, and an anonymous folio to order 2 or more. */
    private static boolean isSplitOrderAlwaysSupported(Memory memory, Call call) {
        int order = call.get(Arg.ORDER);
        return order == 0 || (order > 1 && memory.allVmasMatch(call.range(), Vma::anonymous));
    }

    /** Checks the call's result, and returns the state unchanged. */
    static Memory requireResult(long expected, Memory memory, Observation seen) throws Violation {
        if (seen.result() != expected) {
            throw Violation.result(Violation.Kind.WRONG_RESULT, seen.result(), expected);
        }
        return memory;
    }

    /** An effect on every page that the call names. */
    static BiFunction<Memory, Call, Memory> changingEachPage(UnaryOperator<Page> change) {
        return (memory, call) -> memory.withEachPageChanged(call.range(), change);
    }
}
