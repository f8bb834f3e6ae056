package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;

/** The {@link Rule}s of mlock, munlock and the count of locked pages ({@code mlock_fixup}). */
final class MemoryLocks {
    /** Sets the flag first and then faults pages in, so the range is locked even if that fails. */
    static final Rule MLOCK =
            new Rule(Rule.everyVma(Vma::mapped), Rule.ALWAYS, MemoryLocks::judgeMlock, MemoryLocks::lock);

    static final Rule MUNLOCK = Rule.succeedingWithEffect(
            Rule.everyVma(Vma::mapped), Rule.changingEachPage(page -> page.with(Flag.LOCKED, false)));

    /** {@code VmLck} in {@code /proc/self/status}, in pages. */
    static final Rule VMLCK = Rule.checkingObservation(Rule.ALWAYS, (memory, call, seen) -> {
        long locked = memory.pagesOfProcess(call.mm()).stream()
                .filter(page -> page.vma().has(Flag.LOCKED))
                .count();
        if (seen.result() != locked) {
            throw Violation.result(Violation.Kind.WRONG_VMLCK, seen.result(), locked);
        }
        return memory;
    });

    private MemoryLocks() {}

    private static Memory judgeMlock(Memory memory, Call call, Observation seen) throws Violation {
        boolean mustSucceed = !seen.mayFail() && canFaultIn(memory, call);
        return mustSucceed ? Rule.requireResult(0, memory, seen) : memory;
    }

    /** Linux does not set {@code VM_LOCKED} on hugetlb and droppable VMAs. */
    private static Memory lock(Memory memory, Call call) {
        return memory.withEachPageChanged(
                call.range(),
                page -> page.with(
                        Flag.LOCKED, !memory.usesHugetlb() && !page.vma().has(Flag.DROPPABLE)));
    }

    private static boolean canFaultIn(Memory memory, Call call) {
        return memory.allVmasMatch(call.range(), vma -> vma.permits(Flag.READ) && !vma.hasUserfaultfd());
    }
}
