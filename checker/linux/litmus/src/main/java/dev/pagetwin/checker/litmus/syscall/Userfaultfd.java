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
 * The {@link Rule}s of the userfaultfd calls that register a range, and that fill or move pages. Those may stop early:
 * if a copy to four pages returns 2, the first two are filled.
 */
final class Userfaultfd {
    /** The page that {@code UFFDIO_COPY} copies from. */
    private static final Content SOURCE =
            Content.ZERO.with(Content.Field.DATA, 0, Content.GRANULES, _ -> Content.COPIED);

    private static final BiPredicate<Memory, Call> REGISTERED = Rule.everyVma(Vma::hasUserfaultfd);

    /**
     * {@code UFFDIO_REGISTER} replaces the range's modes, but a page may keep its write-protect bit. The specification
     * never combines userfaultfd with guard markers.
     */
    static final Rule REGISTER = Rule.succeedingWithEffect(Userfaultfd::acceptsRegister, Userfaultfd::register)
            .definedOnlyIf(Rule.everyVma(vma -> !vma.has(Flag.GUARD)));

    /** {@code UFFDIO_UNREGISTER}: accesses to the range no longer raise userfaults. */
    static final Rule UNREGISTER = Rule.succeedingWithEffect(Rule.ALWAYS, Rule.changingEachPage(Page::unregistered))
            .definedOnlyIf(REGISTERED);

    /** {@code UFFDIO_COPY} creates pages with the source's data and with tags 0 ({@code mfill_atomic}). */
    static final Rule COPY = Rule.checkingObservation(
            Userfaultfd::acceptsCopy, (memory, call, seen) -> judgeFill(memory, call, seen, SOURCE));

    /** {@code UFFDIO_ZEROPAGE}: fills missing pages with zero data and tags. */
    static final Rule ZERO =
            Rule.checkingObservation(REGISTERED, (memory, call, seen) -> judgeFill(memory, call, seen, Content.ZERO));

    /**
     * {@code UFFDIO_CONTINUE} only maps pages that the file already has, so no content changes, whatever it returns.
     */
    static final Rule CONTINUE =
            Rule.checkingObservation(Rule.everyVma(vma -> vma.has(Flag.UFFD_MINOR)), Rule.ANY_RESULT);

    /** {@code UFFDIO_MOVE}: data and tags move, write protection does not ({@code move_pages_pte}). */
    static final Rule MOVE = Rule.checkingObservation(Userfaultfd::acceptsMove, Userfaultfd::judgeMove);

    private Userfaultfd() {}

    private static boolean acceptsRegister(Memory memory, Call call) {
        return memory.allVmasMatch(call.range(), vma -> canRegister(memory, call, vma));
    }

    private static boolean canRegister(Memory memory, Call call, Vma vma) {
        if (!vma.mapped() || vma.has(Flag.DROPPABLE) || memory.mapsDiskFile(vma)) {
            return false;
        }
        // Some kernels refuse to take a VMA out of wp mode, so a call must declare that with ends-wp=yes.
        boolean endsWpMode = vma.has(Flag.UFFD_WP) && !call.valueText(Arg.MODE).contains("wp");
        if (endsWpMode && !call.has(Arg.ENDS_WP)) {
            return false;
        }
        boolean needsFile = call.is(Arg.MODE, "minor");
        return !needsFile || vma.fileBacked();
    }

    private static Memory register(Memory memory, Call call) {
        String mode = call.valueText(Arg.MODE);
        return memory.withEachPageChanged(call.range(), page -> registered(page, mode));
    }

    private static Page registered(Page page, String mode) {
        Page after = mode.contains("wp") ? page : maybeUnprotected(page);
        return after.with(Flag.UFFD_MISSING, mode.contains("missing"))
                .with(Flag.UFFD_WP, mode.contains("wp"))
                .with(Flag.UFFD_MINOR, mode.contains("minor"));
    }

    private static Page maybeUnprotected(Page page) {
        Set<PageValue> valuesIfUnregistered = page.unregistered().values();
        return page.withAlternatives(valuesIfUnregistered);
    }

    /** With {@code wp=yes} a copy also write-protects its pages, so the range must be registered in wp mode. */
    private static boolean acceptsCopy(Memory memory, Call call) {
        return memory.allVmasMatch(
                call.range(), vma -> call.has(Arg.WP) ? vma.has(Flag.UFFD_WP) : vma.hasUserfaultfd());
    }

    private static Memory judgeFill(Memory before, Call call, Observation seen, Content content) throws Violation {
        long pagesDone = pagesDone(call, seen);
        Memory memory = before;
        for (int i = 0; i < pagesDone; i++) {
            Range pageRange = call.range().page(i);
            requireEmpty(memory, pageRange, i);
            Set<PageValue> oldValues = memory.firstPageOf(pageRange).valuesAfterPossibleReclaim();
            memory = Writes.afterWrite(memory, pageRange, oldValues, _ -> content);
            memory = memory.withEachPageChanged(
                    pageRange, page -> page.map(value -> value.withWriteProtection(call.has(Arg.WP))));
        }
        return memory;
    }

    private static boolean acceptsMove(Memory memory, Call call) {
        return !memory.usesHugetlb()
                && !call.range().overlaps(call.destination())
                && memory.allVmasMatch(call.range(), vma -> vma.anonymous() && !vma.has(Flag.DROPPABLE))
                && memory.allVmasMatch(call.destination(), vma -> vma.anonymous() && vma.hasUserfaultfd());
    }

    /** The destination of each moved page must have been empty, and now its source is. */
    private static Memory judgeMove(Memory before, Call call, Observation seen) throws Violation {
        long pagesDone = pagesDone(call, seen);
        Memory memory = before;
        for (int i = 0; i < pagesDone; i++) {
            Range from = call.range().page(i);
            Range to = call.destination().page(i);
            requireEmpty(memory, to, i);
            Set<PageValue> moved =
                    Sets.map(memory.firstPageOf(from).values(), value -> value.withWriteProtection(/* on= */ false));
            memory = memory.withEachPageChanged(to, page -> new Page(page.vma(), moved))
                    .withEachPageChanged(from, page -> Page.fresh(page.vma()));
        }
        return memory;
    }

    private static long pagesDone(Call call, Observation seen) throws Violation {
        if (seen.result() > call.len()) {
            throw Violation.result(Violation.Kind.WRONG_RESULT, seen.result(), call.len());
        }
        boolean hasFailed = seen.result() < 0;
        return hasFailed ? 0 : seen.result();
    }

    /**
     * A page that surely existed should have given EEXIST. The specification does not track PTEs, so a page of zeros
     * passes, and so does a page of a private file mapping that may have no copy yet.
     */
    private static void requireEmpty(Memory memory, Range pageRange, int pageIndex) throws Violation {
        Page page = memory.firstPageOf(pageRange);
        boolean mayLackPrivateCopy = !page.vma().shared() && Sets.any(page.values(), PageValue::showsFile);
        if (mayLackPrivateCopy || Faults.mayBeMissing(memory, page)) {
            return;
        }
        // The call should have stopped before this page.
        long pagesAllowed = pageIndex;
        long pagesDoneAtLeast = pageIndex + 1;
        throw new Violation(
                new Violation.Mismatch(
                        Violation.Kind.WRONG_RESULT,
                        pageIndex,
                        /* granule= */ 0,
                        pagesDoneAtLeast,
                        List.of(pagesAllowed)),
                "page " + pageRange.va() + ": was replaced, expected EEXIST");
    }
}
