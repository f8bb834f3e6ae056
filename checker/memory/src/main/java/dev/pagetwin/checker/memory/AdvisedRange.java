package dev.pagetwin.checker.memory;

import static dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice.DOFORK;
import static dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice.DONTFORK;
import static dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice.KEEPONFORK;
import static dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice.WIPEONFORK;

import dev.pagetwin.checker.memory.MemoryCall.Advise;
import dev.pagetwin.checker.memory.MemoryCall.DontNeed;
import dev.pagetwin.checker.memory.MemoryCall.Exit;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mprotect;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.Munmap;
import dev.pagetwin.checker.memory.MemoryCall.PageOut;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Stg;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice;
import java.util.List;

/**
 * Advice for fork shows only in a child, so random calls seldom see it lost. This chain lets each call that splits,
 * moves, grows or replaces a VMA meet advised pages, and forks at once.
 */
record AdvisedRange(ChainDraft draft, int first, boolean isTagged) {
    /** Three advised pages, one that is in their way, and room to move to. */
    static final int PAGES = 9;

    private static final List<List<ForkAdvice>> ADVICE =
            List.of(List.of(DONTFORK), List.of(WIPEONFORK), List.of(DONTFORK, WIPEONFORK), List.of(WIPEONFORK));

    List<MemoryCall> chain(int number) {
        Range advised = new Range(0, first, 3);
        Range middle = new Range(0, first + 1, 1);
        List<List<MemoryCall>> meetings = List.of(
                List.of(new Mremap(advised, first + 4, 3)),
                List.of(new Mremap(advised, first + 4, 5)),
                List.of(new Mremap(middle, first + 4, 1)),
                List.of(new Mremap(advised, first + 4, 5, /* mayMove= */ true)),
                List.of(new Munmap(new Range(0, first + 3, 1)), new Mremap(advised, first, 5)),
                List.of(new Mremap(new Range(0, first + 3, 1), first + 1, 1)),
                List.of(new Mprotect(middle, Prot.RO, !isTagged), new Mprotect(middle, Prot.RW, isTagged)),
                List.of(new Munmap(middle)),
                List.of(new Mmap(middle, Prot.RW, isTagged)),
                List.of(new DontNeed(middle), new PageOut(advised)),
                List.of(new Advise(middle, DOFORK)),
                List.of(new Advise(middle, KEEPONFORK)),
                List.of());
        for (List<MemoryCall> meeting : meetings) {
            draft.add(new Munmap(new Range(0, first, PAGES)));
            draft.add(new Mmap(new Range(0, first, 4), Prot.RW, isTagged));
            ADVICE.get(number % ADVICE.size()).forEach(advice -> draft.add(new Advise(advised, advice)));
            meeting.forEach(draft::add);
            writeAndLookInAChild(0, /* generations= */ meeting.isEmpty() ? 2 : 1);
        }
        return draft.unmapAll();
    }

    private void writeAndLookInAChild(int pid, int generations) {
        for (int page : List.copyOf(draft.pagesOf(pid).keySet())) {
            Pointer pointer = new Pointer(pid, page, 0);
            draft.add(new Stg(pointer.withTag(1 + page % 15)));
            draft.store(pointer, 1 + pid);
        }
        int child = pid + 1;
        if (draft.add(new Fork(pid, child))) {
            draft.pagesOf(pid).keySet().forEach(page -> draft.look(new Pointer(child, page, 0)));
            if (generations > 1) {
                writeAndLookInAChild(child, generations - 1);
            }
            draft.add(new Exit(child));
        }
    }
}
