package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.vm.Code;

/**
 * A function of a kernel, with its instructions numbered as by {@code Trace.instruction}.
 *
 * @param name without the suffix of a copy that the compiler has made
 * @param end exclusive
 */
public record KernelFunction(String name, int start, int end) {
    /** The part of some code that lies in this function. */
    public Code partOf(Code code) {
        return code.within(new Code(new int[] {start, end}));
    }

    public boolean has(Code code) {
        return !partOf(code).isEmpty();
    }
}
