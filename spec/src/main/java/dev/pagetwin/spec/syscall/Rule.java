package dev.pagetwin.spec.syscall;

import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * What the specification says about one type of call.
 *
 * <p>The guard reads only VMAs, and only the effect changes them. So the VMAs after each call are known before a program
 * runs, and a whole program can be sent to a kernel at once.
 *
 * @param guard whether the specification defines the call in this state
 * @param judge checks what the process observed, and applies the changes that depend on it
 * @param effect the changes that follow in any case
 */
record Rule(BiPredicate<Memory, Call> guard, Judge judge, BiFunction<Memory, Call, Memory> effect) {
    static final BiPredicate<Memory, Call> ALWAYS = (memory, call) -> true;
    static final BiFunction<Memory, Call, Memory> NO_EFFECT = (memory, call) -> memory;
    static final Rule INVISIBLE = observing(ALWAYS, (memory, call, seen) -> memory);
    /** Only the orders that every kernel supports. */
    static final Rule SPLIT = observing(
            (memory, call) ->
                    !call.has(Arg.ORDER) || call.get(Arg.ORDER) > 1 && memory.all(call.range(), Vma::anonymous),
            INVISIBLE.judge());

    static final Rule NEVER = changing(ALWAYS.negate(), NO_EFFECT);

    static final Rule UNDEFINED = changing(ALWAYS.negate(), NO_EFFECT);

    interface Judge {
        Memory apply(Memory memory, Call call, Observation seen) throws Violation;
    }

    /** A call that changes no VMA. */
    static Rule observing(BiPredicate<Memory, Call> guard, Judge judge) {
        return new Rule(guard, judge, NO_EFFECT);
    }

    /** A call that must succeed. */
    static Rule changing(BiPredicate<Memory, Call> guard, BiFunction<Memory, Call, Memory> effect) {
        return new Rule(guard, (memory, call, seen) -> returns(0, memory, seen), effect);
    }

    static Memory returns(long expected, Memory memory, Observation seen) throws Violation {
        if (seen.result() != expected) {
            throw Violation.result(Violation.Kind.WRONG_RESULT, seen.result(), expected);
        }
        return memory;
    }

    /** A guard: the VMA of every page that the call names passes the test. */
    static BiPredicate<Memory, Call> every(Predicate<Vma> test) {
        return (memory, call) -> memory.all(call.range(), test);
    }

    /** An effect on every page that the call names. */
    static BiFunction<Memory, Call, Memory> eachPage(UnaryOperator<Page> change) {
        return (memory, call) -> memory.update(call.range(), change);
    }

    static boolean notHugetlb(Memory memory, Call call) {
        return !memory.hugetlb();
    }
}
