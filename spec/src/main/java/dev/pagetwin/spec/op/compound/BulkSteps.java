package dev.pagetwin.spec.op.compound;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;

/** Runs one {@link Bulk} call as a sequence of ordinary operations. */
class BulkSteps {
    private Outcome last;

    BulkSteps(Machine start) {
        last = Outcome.ok(start);
    }

    final Machine machine() {
        return last.machine();
    }

    final Outcome outcome() {
        return last;
    }

    final boolean tryStep(Op op) {
        last = op.apply(machine());
        return last.result().equals(Result.OK);
    }

    Outcome fork(Bulk.Fork call) {
        return runToEnd(call.mm(), new Fork(call.mm(), call.child()));
    }

    Outcome exit(Bulk.Exit call) {
        return runToEnd(call.mm(), new Exit(call.mm()));
    }

    Outcome munmap(Bulk.Munmap call) {
        return runToEnd(call.mm(), new Munmap(call.mm(), call.va(), call.len()));
    }

    Outcome mprotect(Bulk.Mprotect call) {
        return runToEnd(call.mm(), new Mprotect(call.mm(), call.va(), call.len(), call.prot(), call.mte()));
    }

    Outcome mremap(Bulk.Mremap call) {
        return runToEnd(call.mm(), new Mremap(call.mm(), call.va(), call.len(), call.size(), call.to()));
    }

    private Outcome runToEnd(MmId mm, Op first) {
        Op op = first;
        while (tryStep(op) && machine().alive(mm) && machine().mm(mm).call() != null) {
            op = nextStep(mm);
        }
        return last;
    }

    private Op nextStep(MmId mm) {
        Call call = machine().mm(mm).call();
        return switch (call) {
            case Call.Forking _ -> new Fork.CopyPte(mm, Op.Alloc.OK);
            case Call.Protecting _ -> {
                Op change = new Mprotect.ChangePte(mm);
                boolean mustClearTagsFirst = change.guard(machine()) == Rejection.TAGS_NOT_CLEARED;
                yield mustClearTagsFirst ? new Mprotect.ClearTags(mm) : change;
            }
            // next() is the next PTE to move. It is null while mremap is unmapping the destination or the old tail.
            case Call.Moving move -> move.next() == null ? new Mremap.Clear(mm) : new Mremap.MovePte(mm, Op.Alloc.OK);
            // The remaining calls are munmap and exit, which clear their PTEs one by one.
            case null, default -> new Zap(mm);
        };
    }

    Outcome populate(Bulk.Populate call) {
        for (int i = 0; i < call.len(); i++) {
            Va va = call.va().plus(i);
            if (!tryStep(new Fault(call.mm(), va, /* write= */ true, call.page().plus(i)))
                    || !tryStep(new Store(call.mm(), va, call.data()))) {
                break;
            }
        }
        return last;
    }

    /**
     * Storing a page's tags one by one would copy the state up to 4,096 times. So only one tag store instruction
     * ({@code Stg}) runs for a page: it checks the permissions and dirties the PTE. After that no further store to the
     * page could fail, so the tags are written directly.
     */
    Outcome setTags(Bulk.SetTags call) {
        MmId mm = call.mm();
        for (int i = 0; i < call.len(); i++) {
            Va va = call.va().plus(i);
            if (!tryStep(new Stg(mm, va, /* granule= */ 0, /* tag= */ 0))) {
                break;
            }
            Machine m = machine();
            Pfn page = m.mm(mm).presentAt(va).page();
            Tags tags = Tags.of(call.tagsOf(i, m.bounds().granules()));
            Machine tagged = m.withPage(page, m.page(page).withTags(tags));
            last = Outcome.ok(tagged.withGhost(mm, va, expected -> expected.withTags(tags)));
        }
        return last;
    }
}
