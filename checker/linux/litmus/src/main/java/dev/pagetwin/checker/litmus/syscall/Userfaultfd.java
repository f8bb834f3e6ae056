package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.PageValue;
import dev.pagetwin.checker.litmus.syscall.page.Sets;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * The {@link Rule}s of the userfaultfd calls that register a range, and that fill or move pages. A call that fills or
 * moves pages may stop at any page, and returns the number of pages that it has done. {@link WriteProtection} has the
 * calls for write protection.
 *
 * <p>A rule starts with its precondition. Where Linux has a choice, a {@link Page} keeps all values that it may have.
 */
final class Userfaultfd {
    /** The page that {@code UFFDIO_COPY} copies from. */
    private static final Content SOURCE =
            Content.ZERO.with(Content.Field.DATA, 0, Content.GRANULES, unused -> Content.COPIED);

    private static final BiPredicate<Memory, Call> REGISTERED = Rule.everyVma(Vma::hasUserfaultfd);

    /**
     * {@code UFFDIO_REGISTER} replaces the range's modes. If the new modes lack write protection, a page may still keep
     * its write-protect PTE bit.
     */
    static final Rule REGISTER = Rule.succeedingWithEffect(Userfaultfd::registrable, Userfaultfd::register)
            .definedOnlyIf(Rule.everyVma(vma -> !vma.has(Flag.GUARD)));

    /** {@code UFFDIO_UNREGISTER}: accesses to the range no longer raise userfaults. */
    static final Rule UNREGISTER = Rule.succeedingWithEffect(Rule.ALWAYS, Rule.changingEachPage(Page::unregistered))
            .definedOnlyIf(REGISTERED);

    /**
     * {@code UFFDIO_COPY} creates pages with the source's data and with tags 0 ({@code mfill_atomic}). With
     * {@code wp=yes} it also write-protects them, so the range must be registered in wp mode.
     */
    static final Rule COPY = Rule.checkingObservation(
            (memory, call) -> memory.allVmasMatch(
                    call.range(), vma -> call.has(Arg.WP) ? vma.has(Flag.UFFD_WP) : vma.hasUserfaultfd()),
            forEachPageDone((memory, call, i) -> fill(memory, call, i, SOURCE)));

    /** {@code UFFDIO_ZEROPAGE}: fills missing pages with zero data and tags. */
    static final Rule ZERO = Rule.checkingObservation(
            REGISTERED, forEachPageDone((memory, call, i) -> fill(memory, call, i, Content.ZERO)));

    /**
     * {@code UFFDIO_CONTINUE} only maps pages that the file already has. So no content changes, whatever it returns.
     */
    static final Rule CONTINUE =
            Rule.checkingObservation(Rule.everyVma(vma -> vma.has(Flag.UFFD_MINOR)), Rule.ANY_RESULT);

    /** {@code UFFDIO_MOVE}: data and tags move, write protection does not ({@code move_pages_pte}). */
    static final Rule MOVE = Rule.checkingObservation(Userfaultfd::movable, forEachPageDone(Userfaultfd::move));

    private Userfaultfd() {}

    private interface PageChange {
        /** @throws Violation if the call may not succeed on page {@code i} of its range */
        Memory apply(Memory memory, Call call, int i) throws Violation;
    }

    /** Builds the check of a call that returns the number of pages done. It applies {@code change} to each of them. */
    private static Rule.Judge forEachPageDone(PageChange change) {
        return (before, call, seen) -> {
            if (seen.result() > call.len()) {
                throw Violation.result(Violation.Kind.WRONG_RESULT, seen.result(), call.len());
            }
            Memory memory = before;
            for (int i = 0; i < seen.result(); i++) {
                memory = change.apply(memory, call, i);
            }
            return memory;
        };
    }

    /** Whether every VMA of the range can be registered in the call's mode. */
    private static boolean registrable(Memory memory, Call call) {
        // Some kernels refuse to take a VMA out of wp mode. So a call on such a VMA must keep that mode, or say with
        // ends-wp=yes that it ends the mode on purpose.
        boolean mayRegisterWpVma = call.has(Arg.ENDS_WP) || call.valueText(Arg.MODE).contains("wp");
        boolean needsFile = call.is(Arg.MODE, "minor");
        return memory.allVmasMatch(call.range(), vma -> {
            boolean isSupported = vma.mapped() && !vma.has(Flag.DROPPABLE) && !memory.mapsDiskFile(vma);
            return isSupported && (mayRegisterWpVma || !vma.has(Flag.UFFD_WP)) && (vma.fileBacked() || !needsFile);
        });
    }

    private static Memory register(Memory memory, Call call) {
        String mode = call.valueText(Arg.MODE);
        return memory.withEachPageChanged(call.range(), page -> {
            // Without the wp mode, the page may or may not lose its write protection.
            Page after = mode.contains("wp")
                    ? page
                    : page.withAlternatives(page.unregistered().values());
            return after.with(Flag.UFFD_MISSING, mode.contains("missing"))
                    .with(Flag.UFFD_WP, mode.contains("wp"))
                    .with(Flag.UFFD_MINOR, mode.contains("minor"));
        });
    }

    private static Memory fill(Memory memory, Call call, int i, Content content) throws Violation {
        Range pageRange = call.range().page(i);
        requireEmpty(memory, pageRange, i);
        // Replace the page's content, and then write-protect it if the call has wp=yes.
        return Writes.afterWrite(memory, pageRange, memory.firstPageOf(pageRange).valuesAfterPossibleReclaim(), old -> content)
                .withEachPageChanged(pageRange, page -> page.map(value -> value.withWriteProtection(call.has(Arg.WP))));
    }

    private static boolean movable(Memory memory, Call call) {
        return !memory.usesHugetlb()
                && !call.range().overlaps(call.destination())
                && memory.allVmasMatch(call.range(), vma -> vma.anonymous() && !vma.has(Flag.DROPPABLE))
                && memory.allVmasMatch(call.destination(), vma -> vma.anonymous() && vma.hasUserfaultfd());
    }

    private static Memory move(Memory memory, Call call, int i) throws Violation {
        Range from = call.range().page(i);
        Range to = call.destination().page(i);
        requireEmpty(memory, to, i);
        Set<PageValue> moved =
                Sets.map(memory.firstPageOf(from).values(), value -> value.withWriteProtection(/* on= */ false));
        return memory.withEachPageChanged(to, page -> new Page(page.vma(), moved))
                .withEachPageChanged(from, page -> Page.fresh(page.vma()));
    }

    /**
     * Throws if the page certainly existed already, since the call should then have failed with EEXIST. Two kinds of
     * page may be empty: a page of zeros, and a page of a private file mapping that has no private copy yet.
     */
    private static void requireEmpty(Memory memory, Range pageRange, int i) throws Violation {
        Page page = memory.firstPageOf(pageRange);
        boolean mayLackPrivateCopy = !page.vma().shared() && Sets.any(page.values(), PageValue::showsFile);
        if (!mayLackPrivateCopy && !Faults.mayBeMissing(memory, page)) {
            // The call should have stopped after i pages, and has done at least one more.
            throw new Violation(
                    new Violation.Mismatch(
                            Violation.Kind.WRONG_RESULT,
                            /* page= */ i,
                            /* granule= */ 0,
                            /* found= */ i + 1,
                            /* allowed= */ List.of((long) i)),
                    "page " + pageRange.va() + ": was replaced, expected EEXIST");
        }
    }
}
