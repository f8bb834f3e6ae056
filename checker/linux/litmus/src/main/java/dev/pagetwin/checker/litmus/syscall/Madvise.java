package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.Value;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** The {@link Rule}s of the madvise(2) calls whose effect a process can notice ({@code madvise_vma_behavior}). */
final class Madvise {

    /** Zaps the range, unless it is locked. Anonymous pages then read as zero, data and tags. */
    static final Rule DONTNEED = advice(vma -> !vma.has(Flag.LOCKED), Page::zapped);

    /** Zaps the range, even if it is locked. */
    static final Rule DONTNEED_LOCKED = advice(vma -> true, Page::zapped);

    /** Until the next write, reclaim may discard the page: data and tags together, for this process alone. */
    static final Rule FREE = advice(
                    vma -> vma.anonymous() && !vma.has(Flag.LOCKED),
                    page -> page.with(Flag.PINNED, false)
                            .map(value -> new Value(value.anon(), /* lazyFree= */ true, value.writeProtected())))
            .requiring(Rule::notHugetlb);

    /** A child gets a hole in place of the range. */
    static final Rule DONTFORK = advice(vma -> true, page -> page.with(Flag.DONTFORK, true));

    /** Undoes {@link #DONTFORK}. */
    static final Rule DOFORK =
            advice(vma -> true, page -> page.with(Flag.DONTFORK, false)).requiring(Rule::notHugetlb);

    /** A child gets zeroed pages in place of an anonymous range. */
    static final Rule WIPEONFORK =
            advice(Vma::anonymous, page -> page.with(Flag.WIPEONFORK, true)).requiring(Rule::notHugetlb);

    /** Undoes {@link #WIPEONFORK}. A droppable mapping is always wiped. */
    static final Rule KEEPONFORK = advice(vma -> !vma.has(Flag.DROPPABLE), page -> page.with(Flag.WIPEONFORK, false));

    /** Zaps the range and installs guard markers, on which every access faults. */
    static final Rule GUARD_INSTALL = advice(
                    vma -> !vma.has(Flag.LOCKED), page -> page.zapped().with(Flag.GUARD, true))
            .requiring(Rule::notHugetlb)
            .limitedTo(Rule.every(vma -> !vma.registered()));

    /** Removes guard markers, and leaves other pages alone. */
    static final Rule GUARD_REMOVE =
            advice(vma -> true, page -> page.with(Flag.GUARD, false)).requiring(Rule::notHugetlb);

    private Madvise() {}

    /**
     * Builds the rule of one advice. Like madvise, it skips holes, and returns ENOMEM at the end if there was one.
     *
     * @param accepted the VMAs that take the advice
     * @param change the effect on each mapped page
     */
    private static Rule advice(Predicate<Vma> accepted, UnaryOperator<Page> change) {
        return new Rule(
                Rule.every(vma -> !vma.mapped() || accepted.test(vma)),
                Rule.ALWAYS,
                Madvise::judgeResult,
                Rule.eachPage(page -> page.vma().mapped() ? change.apply(page) : page));
    }

    private static Memory judgeResult(Memory memory, Call call, Observation seen) throws Violation {
        boolean hasHole = !memory.all(call.range(), Vma::mapped);
        return Rule.returns(hasHole ? -Observation.ENOMEM : 0, memory, seen);
    }
}
