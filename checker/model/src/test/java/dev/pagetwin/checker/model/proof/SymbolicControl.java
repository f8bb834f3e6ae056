package dev.pagetwin.checker.model.proof;

import static dev.pagetwin.checker.model.proof.Smt.and;
import static dev.pagetwin.checker.model.proof.Smt.op;

import dev.pagetwin.checker.model.proof.Symbolic.Elements;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/** The conditions under which the current code runs. Both sides of a branch run, each under its own path. */
final class SymbolicControl {
    /** Holds where the branches lead to the current code. */
    String path = Smt.TRUE;

    /** Holds where no {@code require} or {@code required} has thrown so far. */
    String enabled = Smt.TRUE;

    boolean inInvariant;

    /** The loops and streams around the current code, innermost first. */
    final Deque<Elements> enclosing = new ArrayDeque<>();

    void require(String condition) {
        enabled = and(enabled, op("=>", path, condition));
    }

    <T> T when(String condition, Supplier<T> code) {
        String before = path;
        path = and(path, condition);
        T result = code.get();
        path = before;
        return result;
    }

    /** Runs code for all members at once. If it throws for some member, then so does the whole. */
    <T> T forEach(Elements elements, Supplier<T> code) {
        String before = enabled;
        enabled = Smt.TRUE;
        enclosing.push(elements);
        T result = when(elements.member(), code);
        enclosing.pop();
        enabled = enabled.equals(Smt.TRUE) ? before : and(before, elements.quantified("forall", enabled));
        return result;
    }

    /**
     * Runs the lambda of a stream, which may stop before the member for which the lambda throws. To stay on the safe
     * side, such a member never disables a step, and always makes an invariant false.
     */
    <T> T forEachLazily(Elements elements, Supplier<T> code) {
        String before = enabled;
        T result = forEach(elements, code);
        if (!inInvariant) {
            enabled = before;
        }
        return result;
    }
}
