package dev.pagetwin.spec.syscall;

import dev.pagetwin.spec.syscall.Vma.Flag;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** The advice that a process can notice ({@code madvise_vma_behavior}). */
final class Madvise {
    static final Rule DONTNEED = advice(vma -> !vma.has(Flag.LOCKED), Page::zapped);
    static final Rule DONTNEED_LOCKED = advice(vma -> true, Page::zapped);

    /** Until the next write, reclaim may discard the page: data and tags together, for this process alone. */
    static final Rule FREE = advice(
                    vma -> vma.anonymous() && !vma.has(Flag.LOCKED),
                    page -> page.with(Flag.PINNED, false)
                            .map(value -> new Value(value.anon(), /* lazyFree= */ true, value.writeProtected())))
            .requiring(Rule::notHugetlb);

    static final Rule DONTFORK = advice(vma -> true, page -> page.with(Flag.DONTFORK, true));
    static final Rule DOFORK =
            advice(vma -> true, page -> page.with(Flag.DONTFORK, false)).requiring(Rule::notHugetlb);
    static final Rule WIPEONFORK =
            advice(Vma::anonymous, page -> page.with(Flag.WIPEONFORK, true)).requiring(Rule::notHugetlb);
    static final Rule KEEPONFORK = advice(vma -> !vma.has(Flag.DROPPABLE), page -> page.with(Flag.WIPEONFORK, false));

    static final Rule GUARD_INSTALL = advice(
                    vma -> !vma.has(Flag.LOCKED), page -> page.zapped().with(Flag.GUARD, true))
            .requiring(Rule::notHugetlb)
            .limitedTo(Rule.every(vma -> !vma.registered()));
    static final Rule GUARD_REMOVE =
            advice(vma -> true, page -> page.with(Flag.GUARD, false)).requiring(Rule::notHugetlb);

    private Madvise() {}

    /** madvise skips holes, and returns ENOMEM at the end if there was one. */
    private static Rule advice(Predicate<Vma> accepted, UnaryOperator<Page> change) {
        return new Rule(
                Rule.every(vma -> !vma.mapped() || accepted.test(vma)),
                Rule.ALWAYS,
                (memory, call, seen) ->
                        Rule.returns(memory.all(call.range(), Vma::mapped) ? 0 : -Observation.ENOMEM, memory, seen),
                Rule.eachPage(page -> page.vma().mapped() ? change.apply(page) : page));
    }
}
