package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * What the specification says about one type of call. A call is defined if {@code precondition} and
 * {@code specificationCovers} hold. {@link SyscallOracle} applies the judge first, and then the effect. The conditions
 * look only at VMAs, which change only through effects, so we know before a program runs whether all its calls are
 * defined.
 *
 * @param precondition what Linux requires
 * @param specificationCovers whether this specification and the test program can handle the call
 * @param judge checks what the process has observed, and narrows the state to match
 * @param effect the changes to the state that happen whatever the process observed
 */
record Rule(
        BiPredicate<Memory, Call> precondition,
        BiPredicate<Memory, Call> specificationCovers,
        Judge judge,
        BiFunction<Memory, Call, Memory> effect) {
    static final BiPredicate<Memory, Call> ALWAYS = (_, _) -> true;
    static final BiFunction<Memory, Call, Memory> NO_EFFECT = (memory, _) -> memory;

    static final Judge ANY_RESULT = (memory, _, _) -> memory;

    /** Like {@link #ANY_RESULT}, but a separate object: {@link #isInvisible} recognises a rule by this judge. */
    private static final Judge ANY_RESULT_OF_INVISIBLE_CALL = (memory, _, _) -> memory;

    /** A call that is invisible to the process: it must change no data, tag or VMA, and may return anything. */
    static final Rule INVISIBLE = checkingObservation(ALWAYS, ANY_RESULT_OF_INVISIBLE_CALL);

    /** A folio split, which is invisible too. */
    static final Rule SPLIT = INVISIBLE.definedOnlyIf(Rule::isSplitOrderAlwaysSupported);

    /** A call that is never defined. */
    static final Rule UNDEFINED = succeedingWithEffect(ALWAYS, NO_EFFECT).definedOnlyIf(ALWAYS.negate());

    interface Judge {
        /** @throws Violation if the call may not give this observation in this state */
        Memory apply(Memory memory, Call call, Observation seen) throws Violation;
    }

    // ---- Ways to build a rule.

    static Rule checkingObservation(BiPredicate<Memory, Call> precondition, Judge judge) {
        return new Rule(precondition, ALWAYS, judge, NO_EFFECT);
    }

    static Rule succeedingWithEffect(BiPredicate<Memory, Call> precondition, BiFunction<Memory, Call, Memory> effect) {
        return new Rule(precondition, ALWAYS, (memory, _, seen) -> requireResult(0, memory, seen), effect);
    }

    Rule withPrecondition(BiPredicate<Memory, Call> more) {
        return new Rule(precondition.and(more), specificationCovers, judge, effect);
    }

    /** Returns this rule, narrowed so that the specification covers only the calls for which {@code more} holds. */
    Rule definedOnlyIf(BiPredicate<Memory, Call> more) {
        return new Rule(precondition, specificationCovers.and(more), judge, effect);
    }

    // ---- Questions about a rule.

    boolean isInvisible() {
        return judge == ANY_RESULT_OF_INVISIBLE_CALL;
    }

    /** False for invisible calls: ask {@link #isInvisible} for those. */
    boolean acceptsAnyResult() {
        return judge == ANY_RESULT;
    }

    /** The judge may still change the state. */
    boolean hasNoFixedEffect() {
        return effect == NO_EFFECT;
    }

    // ---- Common conditions, judges and effects, from which other classes build their rules.

    static BiPredicate<Memory, Call> everyVma(Predicate<Vma> test) {
        return (memory, call) -> memory.allVmasMatch(call.range(), test);
    }

    static boolean hasNoInjectedFailure(Memory memory, Call call) {
        return !call.has(Arg.FAIL_NTH);
    }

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

    static Memory requireResult(long expected, Memory memory, Observation seen) throws Violation {
        if (seen.result() != expected) {
            throw Violation.result(Violation.Kind.WRONG_RESULT, seen.result(), expected);
        }
        return memory;
    }

    static BiFunction<Memory, Call, Memory> changingEachPage(UnaryOperator<Page> change) {
        return (memory, call) -> memory.withEachPageChanged(call.range(), change);
    }
}
