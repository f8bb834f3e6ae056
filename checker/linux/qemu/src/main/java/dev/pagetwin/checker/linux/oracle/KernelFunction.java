package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.Code;

/**
 * Instructions are numbered as by {@code Trace.instructionNumber}. {@code end} is exclusive, and {@code name} has no
 * compiler suffix.
 */
public record KernelFunction(String name, int start, int end) {
    public Code partOf(Code code) {
        return code.within(new Code(new int[] {start, end}));
    }

    public boolean has(Code code) {
        return !partOf(code).isEmpty();
    }
}
