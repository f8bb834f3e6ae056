package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.fork.Dma;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.function.UnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that a step has made the changes of content that the program requested: a store, a device's write, a punched
 * hole, an unmapping or a fork. {@link ContentChanges} checks the converse, that nothing else has changed.
 */
final class RequestedContent {
    private RequestedContent() {}

    static void check(TakenStep step, @Nullable MemoryAccess access, Checks checks) {
        Machine after = step.after();
        if (access != null) {
            checkStore(step, access, checks);
        } else if (step.op() instanceof Dma dma) { // a device's write must reach the pinned page
            Pfn page = step.pageWrittenBy(dma);
            checks.expect(page != null && after.page(page).data() == dma.data(), dma.mm(), dma.va());
        } else if (step.op() instanceof Punch punch) { // a hole punched in the shmem file must be empty
            checks.expect(!after.file().entries().has(punch.off()), punch.off());
        }
        after.mms().forEach((id, mmAfter) -> checkSystemCall(step, id, mmAfter, checks));
    }

    /** A store must reach both the page and the expected content. */
    private static void checkStore(TakenStep step, MemoryAccess access, Checks checks) {
        UnaryOperator<Content> store = access.store();
        if (store == null) {
            return;
        }
        MmId mm = access.mm();
        Va va = access.va();
        Content requested = store.apply(step.before().stored(mm, va));
        Page page = step.after().mappedContent(mm, va);
        boolean isInMemory =
                access.isTagAccess() ? page.tags().equals(requested.tags()) : page.data() == requested.data();
        checks.expect(isInMemory && step.after().stored(mm, va).equals(requested), mm, va);
    }

    private static void checkSystemCall(TakenStep step, MmId id, Mm mmAfter, Checks checks) {
        Call call = step.call(id);
        boolean hasEnded = mmAfter.call() == null;
        if (call instanceof Call.Zapping zap && hasEnded) {
            boolean isEmpty = mmAfter.ptes().keys().stream().noneMatch(va -> va.isBetween(zap.first(), zap.last()));
            checks.expect(isEmpty, id, zap.first());
        } else if (call instanceof Call.Forking fork && !step.failed()) {
            checkFork(step.after(), id, fork, checks);
        }
    }

    /** The child must have the right content at each private address that this step of the fork has copied. */
    private static void checkFork(Machine after, MmId parent, Call.Forking forkBefore, Checks checks) {
        // A fork copies the addresses in ascending order, and next() is the first that it has yet to copy.
        int firstCopied = forkBefore.next().index();
        int end = after.mm(parent).call() instanceof Call.Forking forkAfter
                ? forkAfter.next().index()
                : after.bounds().vas(); // the fork has ended, so it has reached the end of the address space
        MmId child = forkBefore.child();
        for (int index = firstCopied; index < end; index++) {
            Va va = Va.of(index);
            Vma vma = after.mm(parent).vmas().get(va);
            if (vma != null && !vma.shared()) {
                boolean isInherited = !vma.dontCopy() && !vma.wipeOnFork();
                Content requested = isInherited ? after.stored(parent, va) : after.zeroContent();
                boolean childHasContent =
                        after.alive(child) && ContentChanges.haveSameDataAndTags(requested, after.stored(child, va));
                checks.expect(childHasContent, child, va);
            }
        }
    }
}
