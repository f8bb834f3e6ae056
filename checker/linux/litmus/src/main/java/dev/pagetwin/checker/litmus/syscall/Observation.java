package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.Violation.Kind;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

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

    /** The first result, fault, data byte or tag in which two observations differ; null if they agree. */
    public static @Nullable Mismatch firstDifference(Observation expected, Observation found) {
        if (expected.result() != found.result()) {
            return new Mismatch(
                    Kind.WRONG_RESULT, /* page= */ 0, /* granule= */ 0, found.result(), List.of(expected.result()));
        }
        for (int page = 0;
                page < Math.min(expected.pages().size(), found.pages().size());
                page++) {
            Access expectedAccess = expected.pages().get(page);
            Access access = found.pages().get(page);
            if (expectedAccess.fault() != access.fault()) {
                long fault = expectedAccess.fault().ordinal();
                return new Mismatch(
                        Kind.WRONG_FAULT, page, /* granule= */ 0, access.fault().ordinal(), List.of(fault));
            }
            for (Field field : Field.values()) {
                int granule =
                        expectedAccess.content().firstDifferingGranule(access.content(), field, 0, Content.GRANULES);
                if (granule >= 0) {
                    Kind kind = field == Field.DATA ? Kind.WRONG_DATA : Kind.WRONG_TAGS;
                    long value = expectedAccess.content().get(field, granule);
                    return new Mismatch(kind, page, granule, access.content().get(field, granule), List.of(value));
                }
            }
        }
        return null;
    }
}
