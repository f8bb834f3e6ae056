package dev.pagetwin.checker.kernel.triage;

import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.spec.syscall.Program;

/** A program, and how a kernel failed on it. */
public record Finding(Program program, Failure failure) {
    public Signature signature() {
        return Signature.of(failure, program);
    }
}
