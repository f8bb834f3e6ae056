package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.op.Batch;
import dev.pagetwin.spec.op.Cow;
import dev.pagetwin.spec.op.Ends;
import dev.pagetwin.spec.op.Fault;
import dev.pagetwin.spec.op.Large;
import dev.pagetwin.spec.op.LargeReuse;
import dev.pagetwin.spec.op.LazyFree;
import dev.pagetwin.spec.op.Migrate;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.op.Pageout;
import dev.pagetwin.spec.op.Pmd;
import dev.pagetwin.spec.op.Reclaim;
import dev.pagetwin.spec.op.Shmem;
import dev.pagetwin.spec.op.Split;
import dev.pagetwin.spec.op.ZeroPage;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A step that succeeds has done its work. A kernel that did nothing would keep every invariant of states. */
final class SuccessInvariants {
    static final List<Invariant> ALL = List.of(Invariant.named("SuccessHasItsEffect")
            .says(
                    "A fault maps its page for the access, an unmap or a split takes place, and a step that finishes work changes the state.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps((step, checks) -> {
                if (!step.failed()) {
                    checkFault(step, checks);
                    checkReclaim(step, checks);
                    if (Ops.kindOf(step.op()).ends() != Ends.NOTHING) {
                        checks.expect(!step.after().equals(step.before()));
                    }
                }
            }));

    private SuccessInvariants() {}

    private static void checkFault(TakenStep step, Checks checks) {
        Op op = step.op();
        if (op instanceof Fault fault) {
            expectAccessible(step, fault.mm(), fault.va(), fault.write(), checks);
        } else if (op instanceof Shmem.Fault fault) {
            expectAccessible(step, fault.mm(), fault.va(), fault.write(), checks);
        } else if (op instanceof ZeroPage.Fault fault) {
            expectAccessible(step, fault.mm(), fault.va(), /* write= */ false, checks);
        } else if (op instanceof Large.Fault fault) {
            expectAccessible(step, fault.mm(), fault.va(), /* write= */ true, checks);
        } else if (op instanceof Pmd.Fault fault) {
            expectAccessible(step, fault.mm(), fault.va(), /* write= */ true, checks);
        } else if (op instanceof ZeroPage.Cow fault) {
            expectAccessible(step, fault.mm(), fault.va(), /* write= */ true, checks);
        } else if (op instanceof Cow.Reuse fault) {
            expectAccessible(step, fault.mm(), fault.va(), /* write= */ true, checks);
        } else if (op instanceof LargeReuse fault) {
            expectAccessible(step, fault.mm(), fault.va(), /* write= */ true, checks);
        } else if (op instanceof Pmd.Reuse fault) {
            expectAccessible(step, fault.mm(), fault.va(), /* write= */ true, checks);
        } else if (op instanceof Cow.Map map && step.call(map.mm()) instanceof Call.Copying fault) {
            expectAccessible(step, map.mm(), fault.va(), !fault.unshare(), checks);
        }
    }

    /** A PTE that waits for tag storage takes a further fault. */
    private static void expectAccessible(TakenStep step, MmId mm, Va va, boolean write, Checks checks) {
        Pte.Mapped entry = step.after().alive(mm) ? step.after().mm(mm).mapped(va) : null;
        boolean waits = entry instanceof Pte.Present present && present.waits();
        checks.expect(
                waits
                        || entry != null
                                && (write
                                        ? entry.prot().writable()
                                        : entry.prot().readable()),
                mm,
                va);
    }

    private static void checkReclaim(TakenStep step, Checks checks) {
        Op op = step.op();
        if (op instanceof Reclaim.Unmap unmap) {
            checks.expect(presentAfter(step, unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof Pageout.Unmap unmap) {
            checks.expect(presentAfter(step, unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof Migrate.Unmap unmap) {
            checks.expect(presentAfter(step, unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof Pmd.Unmap unmap) {
            checks.expect(presentAfter(step, unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof LazyFree.Discard unmap) {
            checks.expect(presentAfter(step, unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof Batch.Discard unmap) {
            checks.expect(presentAfter(step, unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof Split split) {
            checks.expect(step.after().pagesOf(split.page()).size() == 1 << split.into(), split.page());
        }
    }

    private static Pte.@Nullable Present presentAfter(TakenStep step, MmId mm, Va va) {
        return step.after().alive(mm) ? step.after().mm(mm).present(va) : null;
    }
}
