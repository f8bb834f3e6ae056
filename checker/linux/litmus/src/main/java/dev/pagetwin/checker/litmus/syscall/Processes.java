package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.List;

/** The {@link Rule}s of {@code fork} ({@code dup_mmap}) and {@code exit} ({@code exit_mmap}). */
final class Processes {

    /** The child inherits VMAs, data and tags, but no mlock, pin or userfaultfd registration. */
    static final Rule FORK = Rule.succeedingWithEffect(Rule.ALWAYS, Processes::fork)
            .definedOnlyIf((memory, call) -> !memory.isAlive(call.get(Arg.CHILD)));

    /** The process and its mappings are gone. The file keeps its content. */
    static final Rule EXIT =
            Rule.succeedingWithEffect(Rule.ALWAYS, (memory, call) -> memory.withProcess(call.mm(), List.of()));

    private Processes() {}

    private static Memory fork(Memory memory, Call call) {
        List<Page> childPages = memory.pagesOfProcess(call.mm()).stream()
                .map(Processes::inherited)
                .toList();
        return memory.withProcess(call.get(Arg.CHILD), childPages);
    }

    private static Page inherited(Page page) {
        if (page.vma().has(Flag.DONTFORK)) {
            return Page.HOLE;
        }
        Page child = page.unregistered().with(Flag.LOCKED, false).with(Flag.PINNED, false);
        return page.vma().has(Flag.WIPEONFORK) ? Page.fresh(child.vma().with(Flag.GUARD, false)) : child;
    }
}
