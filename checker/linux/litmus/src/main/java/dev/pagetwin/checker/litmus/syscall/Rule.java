package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * What the specification says about one type of call. The rule defines a call, which means that it predicts what
 * the call does, wherever both precondition and limit hold.
 *
 * <p>Precondition and limit read only VMAs, and only the effect changes VMAs. So the VMAs after each call are
 * known before a program runs, and a whole program can be sent to a kernel at once.
 *
 * @param precondition what Linux requires; without it the call fails or does something else
 * @param limit what this specification or the test program requires, although Linux does not
 * @param judge checks what the process observed, and applies the changes that depend on it
 * @param effect the changes that follow in any case
 */
record Rule(
        BiPredicate<Memory, Call> precondition,
        BiPredicate<Memory, Call> limit,
        Judge judge,
        BiFunction<Memory, Call, Memory> effect) {
    static final BiPredicate<Memory, Call> ALWAYS = (memory, call) -> true;
    static final BiFunction<Memory, Call, Memory> NO_EFFECT = (memory, call) -> memory;
    /** Accepts every result of a call that a process can notice. */
    static final Judge ANY_RESULT = (memory, call, seen) -> memory;

    /** Accepts every result too. This is a separate object, by which {@link #isInvisible} recognises its rules. */
    private static final Judge ANY_RESULT_OF_INVISIBLE_CALL = (memory, call, seen) -> memory;

    /** A call that may return anything, and must change no data, tag or VMA. */
    static final Rule INVISIBLE = checkingObservation(ALWAYS, ANY_RESULT_OF_INVISIBLE_CALL);

    /** A folio split is invisible. */
    static final Rule SPLIT = INVISIBLE.definedOnlyIf(Rule::isSplitOrderAlwaysSupported);

    /** A call that the specification defines in no state. */
    static final Rule UNDEFINED = succeedingWithEffect(ALWAYS, NO_EFFECT).definedOnlyIf(ALWAYS.negate());

    /** Checks what a call has observed, and returns the state that remains possible. */
    interface Judge {
        /** @throws Violation if the call may not give this observation in this state */
        Memory apply(Memory memory, Call call, Observation seen) throws Violation;
    }

    /** The rule of a call that changes no VMA, and whose observation {@code judge} checks. */
    static Rule checkingObservation(BiPredicate<Memory, Call> precondition, Judge judge) {
        return new Rule(precondition, ALWAYS, judge, NO_EFFECT);
    }

    /** The rule of a call that must return 0, and has this effect. */
    static Rule succeedingWithEffect(BiPredicate<Memory, Call> precondition, BiFunction<Memory, Call, Memory> effect) {
        return new Rule(precondition, ALWAYS, (memory, call, seen) -> requireResult(0, memory, seen), effect);
    }

    /** Returns this rule with one more precondition. */
    Rule withPrecondition(BiPredicate<Memory, Call> more) {
        return new Rule(precondition.and(more), limit, judge, effect);
    }

    /** Returns this rule with one more limit. */
    Rule definedOnlyIf(BiPredicate<Memory, Call> more) {
        return new Rule(precondition, limit.and(more), judge, effect);
    }

    /** Whether this rule is {@link #INVISIBLE}, or derived from it. */
    boolean isInvisible() {
        return judge == ANY_RESULT_OF_INVISIBLE_CALL;
    }

    boolean acceptsAnyResult() {
        return judge == ANY_RESULT;
    }

    /** Whether all changes that the call makes depend on what it observes. */
    boolean hasNoFixedEffect() {
        return effect == NO_EFFECT;
    }

    /** Checks the call's result, and returns the state unchanged. */
    static Memory requireResult(long expected, Memory memory, Observation seen) throws Violation {
        if (seen.result() != expected) {
            throw Violation.result(Violation.Kind.WRONG_RESULT, seen.result(), expected);
        }
        return memory;
    }

    /** Whether the VMA of every page that the call names passes the test. */
    static BiPredicate<Memory, Call> everyVma(Predicate<Vma> test) {
        return (memory, call) -> memory.allVmasMatch(call.range(), test);
    }

    /** An effect on every page that the call names. */
    static BiFunction<Memory, Call, Memory> changingEachPage(UnaryOperator<Page> change) {
        return (memory, call) -> memory.withEachPageChanged(call.range(), change);
    }

    static boolean hasNoInjectedFailure(Memory memory, Call call) {
        return !call.has(Arg.FAIL_NTH);
    }

    /** Whether no injected failure and no memory limit can make the call fail. */
    static boolean hasNoCauseToFail(Memory memory, Call call) {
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
}
