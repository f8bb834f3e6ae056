package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.Code;

/**
 * A function of a kernel, with its instructions numbered as by {@code Trace.instructionNumber}.
 *
 * @param name the function's symbol, without the suffix of a copy that the compiler has made
 * @param end the first instruction after the function
 */
public record KernelFunction(String name, int start, int end) {
    /** The part of some code that lies in this function. */
    public Code partOf(Code code) {
        return code.within(new Code(new int[] {start, end}));
    }

    /** Whether any of this code lies in the function. */
    public boolean has(Code code) {
        return !partOf(code).isEmpty();
    }
}
