package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * What the specification says about one type of call, such as mmap or a load. Where both the precondition and the limit
 * hold, the rule <em>defines</em> a call, which means that it predicts what the call does.
 *
 * <p>Precondition and limit depend on the VMAs, but not on the contents of pages. Only the effect changes VMAs, and it
 * does not depend on the kernel's answers. So the VMAs after each call are known before a test program runs, and a
 * whole program can be sent to a kernel at once.
 *
 * @param precondition what Linux requires; without it the call fails or does something else
 * @param specificationCovers what this specification or the test program requires, although Linux does not
 * @param judge checks what the process observed, and makes the changes to the state that depend on the observation
 * @param effect the changes to the state that happen whatever the process observed
 */
record Rule(
        BiPredicate<Memory, Call> precondition,
        BiPredicate<Memory, Call> specificationCovers,
        Judge judge,
        BiFunction<Memory, Call, Memory> effect) {
    static final BiPredicate<Memory, Call> ALWAYS = (memory, call) -> true;
    static final BiFunction<Memory, Call, Memory> NO_EFFECT = (memory, call) -> memory;
    /** Accepts every result. For calls that are not {@link #INVISIBLE}. */
    static final Judge ANY_RESULT = (memory, call, seen) -> memory;

    /**
     * Does the same as {@link #ANY_RESULT}. It is a separate object so that {@link #isInvisible} can recognise an
     * invisible rule by its judge.
     */
    private static final Judge ANY_RESULT_OF_INVISIBLE_CALL = (memory, call, seen) -> memory;

    /** A call that is invisible to the process: it must change no data, tag or VMA, and may return anything. */
    static final Rule INVISIBLE = checkingObservation(ALWAYS, ANY_RESULT_OF_INVISIBLE_CALL);

    /** A folio split, which is invisible too. */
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
        return new Rule(precondition.and(more), specificationCovers, judge, effect);
    }

    /** Returns this rule with one more limit. */
    Rule definedOnlyIf(BiPredicate<Memory, Call> more) {
        return new Rule(precondition, specificationCovers.and(more), judge, effect);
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

    /** Whether the call runs without {@code fail-nth=}, which makes its n-th allocation fail. */
    static boolean hasNoInjectedFailure(Memory memory, Call call) {
        return !call.has(Arg.FAIL_NTH);
    }

    /** Whether the call runs without an injected allocation failure, a memory cgroup limit and injected I/O errors. */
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
