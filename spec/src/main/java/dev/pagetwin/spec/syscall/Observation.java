package dev.pagetwin.spec.syscall;

import java.util.List;

/**
 * What a process observed in one call.
 *
 * @param result 0, a number of pages, or a negative errno
 * @param pages for a memory access, one element for each page
 * @param mayFail whether an injected failure or a concurrent truncation allows the access to fail
 */
public record Observation(long result, List<Access> pages, boolean mayFail) {
    static final int ENOMEM = 12;

    /** How an access ended. */
    public enum Fault {
        NONE,
        SIGSEGV,
        SIGBUS,
        /** SIGSEGV with {@code SEGV_MTESERR}. */
        TAG_CHECK,
        /** The kernel made the access for the process, and returned an error in place of a signal. */
        ERROR
    }

    /** The access to one page. Of {@code content}, only the granules and fields that the call reads count. */
    public record Access(Fault fault, Content content) {}

    public Observation(long result, List<Access> pages) {
        this(result, pages, /* mayFail= */ false);
    }
}
