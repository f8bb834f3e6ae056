package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.PageValue;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** The {@link Rule}s of the madvise(2) calls whose effect a process can notice ({@code madvise_vma_behavior}). */
final class Madvise {

    /** Zaps the range, unless it is locked. Anonymous pages then read as zero, data and tags. */
    static final Rule DONTNEED = ruleOfAdvice(vma -> !vma.has(Flag.LOCKED), Page::zapped);

    /** Zaps the range, even if it is locked. */
    static final Rule DONTNEED_LOCKED = ruleOfAdvice(_ -> true, Page::zapped);

    /**
     * Until the next write, reclaim may discard the page with its tags, for this process only. So {@code PINNED} is
     * cleared.
     */
    static final Rule FREE = ruleOfAdvice(
                    vma -> vma.anonymous() && !vma.has(Flag.LOCKED),
                    page -> page.with(Flag.PINNED, false)
                            .map(value -> new PageValue(value.anon(), /* lazyFree= */ true, value.writeProtected())))
            .withPrecondition(Rule::isNotHugetlb);

    /** A child gets a hole in place of the range. */
    static final Rule DONTFORK = ruleOfAdvice(_ -> true, page -> page.with(Flag.DONTFORK, true));

    static final Rule DOFORK =
            ruleOfAdvice(_ -> true, page -> page.with(Flag.DONTFORK, false)).withPrecondition(Rule::isNotHugetlb);

    /** A child gets zeroed pages in place of an anonymous range. */
    static final Rule WIPEONFORK = ruleOfAdvice(Vma::anonymous, page -> page.with(Flag.WIPEONFORK, true))
            .withPrecondition(Rule::isNotHugetlb);

    /** A {@code MAP_DROPPABLE} mapping refuses this advice, since it is always wiped. */
    static final Rule KEEPONFORK =
            ruleOfAdvice(vma -> !vma.has(Flag.DROPPABLE), page -> page.with(Flag.WIPEONFORK, false));

    /** Zaps the range and installs guard markers, on which every access faults. */
    static final Rule GUARD_INSTALL = ruleOfAdvice(
                    vma -> !vma.has(Flag.LOCKED), page -> page.zapped().with(Flag.GUARD, true))
            .withPrecondition(Rule::isNotHugetlb)
            .definedOnlyIf(Rule.everyVma(vma -> !vma.hasUserfaultfd()));

    /** Removes guard markers, and leaves other pages alone. */
    static final Rule GUARD_REMOVE =
            ruleOfAdvice(_ -> true, page -> page.with(Flag.GUARD, false)).withPrecondition(Rule::isNotHugetlb);

    private Madvise() {}

    /** Like madvise, the rule skips unmapped pages, and expects ENOMEM if there were any. */
    private static Rule ruleOfAdvice(Predicate<Vma> accepted, UnaryOperator<Page> change) {
        return new Rule(
                /* precondition= */ Rule.everyVma(vma -> !vma.mapped() || accepted.test(vma)),
                /* specificationCovers= */ Rule.ALWAYS,
                /* judge= */ Madvise::judgeResult,
                /* effect= */ Rule.changingEachPage(page -> page.vma().mapped() ? change.apply(page) : page));
    }

    private static Memory judgeResult(Memory memory, Call call, Observation seen) throws Violation {
        boolean hasHole = !memory.allVmasMatch(call.range(), Vma::mapped);
        return Rule.requireResult(hasHole ? -Observation.ENOMEM : 0, memory, seen);
    }
}
