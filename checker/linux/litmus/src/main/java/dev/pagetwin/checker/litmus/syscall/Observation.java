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
 * @param result a negative errno, or else 0 or the value that the call reports, such as a number of pages
 * @param pages for a memory access, one element for each page
 * @param mayFail whether an access may fail although its VMA permits it, as after an injected failure
 */
public record Observation(long result, List<Access> pages, boolean mayFail) {
    static final int ENOMEM = 12;

    public enum Fault {
        NONE,
        SIGSEGV,
        SIGBUS,
        /** SIGSEGV with {@code SEGV_MTESERR}. */
        TAG_CHECK,
        /** The kernel made the access for the process, and returned an error in place of a signal. */
        ERROR
    }

    /** The access to one page. Any part of {@code content} that the call does not read means nothing. */
    public record Access(Fault fault, Content content) {}

    public Observation(long result, List<Access> pages) {
        this(result, pages, /* mayFail= */ false);
    }

    /** The first result, fault, data byte or tag in which two observations differ; null if they agree. */
    public static @Nullable Mismatch firstDifference(Observation expected, Observation found) {
        if (expected.result() != found.result()) {
            return new Mismatch(
                    Kind.WRONG_RESULT,
                    /* page= */ 0,
                    /* granule= */ 0,
                    found.result(),
                    /* allowed= */ List.of(expected.result()));
        }
        int pageCount = Math.min(expected.pages().size(), found.pages().size());
        for (int page = 0; page < pageCount; page++) {
            Access expectedAccess = expected.pages().get(page);
            Access foundAccess = found.pages().get(page);
            if (expectedAccess.fault() != foundAccess.fault()) {
                long expectedFault = expectedAccess.fault().ordinal();
                long foundFault = foundAccess.fault().ordinal();
                return new Mismatch(Kind.WRONG_FAULT, page, /* granule= */ 0, foundFault, List.of(expectedFault));
            }
            Content expectedContent = expectedAccess.content();
            Content foundContent = foundAccess.content();
            for (Field field : Field.values()) {
                int granule =
                        expectedContent.firstDifferingGranule(foundContent, field, /* first= */ 0, Content.GRANULES);
                if (granule >= 0) {
                    Kind kind = field == Field.DATA ? Kind.WRONG_DATA : Kind.WRONG_TAGS;
                    long expectedValue = expectedContent.get(field, granule);
                    return new Mismatch(kind, page, granule, foundContent.get(field, granule), List.of(expectedValue));
                }
            }
        }
        return null;
    }
}
