package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.plan.OpCalls;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.HeapTags;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Smmu;
import dev.pagetwin.spec.op.access.TagHeap;
import dev.pagetwin.spec.op.access.TagRange;
import dev.pagetwin.spec.op.fork.Dma;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.ForkCopy;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.ReplaceFolio;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.Call.Forking;
import dev.pagetwin.spec.state.Call.Moving;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Cuts the calls of {@link OpCalls} into the parts that take effect at once. A step that has no call must change
 * nothing that a process can read.
 */
final class Linearization {
    private Linearization() {}

    static List<Call> calls(Op op, Machine m) {
        if (op instanceof Dma o) {
            return dma(o, m);
        }
        Call call = OpCalls.of(op);
        if (call == null) {
            return withoutOwnCall(op, m);
        }
        return switch (call.type()) {
            case STORE, STG, VM_WRITE -> write(m, call);
            case MUNMAP, MPROTECT, DONTNEED -> pages(call);
            case EXIT -> exit(m, MmId.of(call.mm()));
            default -> List.of(call);
        };
    }

    private static List<Call> withoutOwnCall(Op op, Machine m) {
        return switch (op) {
            case Smmu.Store o -> write(m, call(CallType.STORE, o.mm(), o.va()).with(Arg.DATA, o.data()));
            case TagRange o -> write(m, tagRange(o, m.bounds().granules()));
            case TagHeap o -> {
                byte[] tags = HeapTags.of(m.bounds().granules(), o.objects(), o.tag());
                yield IntStream.range(0, tags.length)
                        .mapToObj(granule -> call(CallType.STG, o.mm(), o.va())
                                .with(Arg.GRANULE, granule)
                                .with(Arg.TAG, tags[granule]))
                        .flatMap(stg -> write(m, stg).stream())
                        .toList();
            }
            case Mremap o -> mremap(o);
            case dev.pagetwin.spec.op.vma.Madvise o ->
                pages(call(CallType.valueOf(o.advice().name()), o.mm(), o.va()).with(Arg.LEN, o.len()));
            case ReplaceFolio o ->
                List.of(call(CallType.DONTNEED, o.mm(), o.va()).with(Arg.LEN, 1 << o.order()));
            case Batch.Free o ->
                List.of(call(CallType.FREE, o.mm(), o.va())
                        .with(Arg.LEN, m.folio(m.mm(o.mm()).page(o.va())).pages()));
            case Punch o ->
                List.of(call(CallType.PUNCH, m.mms().keys().get(0), Va.of(0))
                        .with(Arg.OFF, o.off().index()));
            default -> List.of();
        };
    }

    /** A failed fork is a child that exits. A failed mremap moves back the pages that it has moved. */
    static void undo(Op op, Machine m, List<Call> pending) {
        MmId parent = null;
        if (op instanceof Fork.CopyPte o) {
            parent = o.mm();
        } else if (op instanceof ForkCopy o) {
            parent = o.mm();
        }
        if (parent != null) {
            pending.addAll(exit(m, m.call(parent, Forking.class).child()));
        } else if (op instanceof Mremap.MovePte o) {
            Moving move = m.call(o.mm(), Moving.class);
            for (Call page : pages(move(o.mm(), move))) {
                if (!pending.remove(page)) {
                    pending.add(page.with(Arg.VA, page.get(Arg.TO))
                            .with(Arg.TO, page.va())
                            .with(Arg.GROW, 0));
                }
            }
            pending.addAll(unmap(o.mm(), move.to().index() + move.len(), move.size() - move.len()));
        }
    }

    /**
     * fork takes effect at its start. A write to a page that it has yet to copy comes before it, so the child gets it
     * too.
     */
    private static List<Call> write(Machine m, Call call) {
        Mm mm = m.mm(MmId.of(call.mm()));
        return mm.call() instanceof Forking fork
                        && fork.next().index() <= call.va()
                        && mm.vmas().at(Va.of(call.va())).copied()
                ? List.of(call, call.with(Arg.MM, fork.child().index()))
                : List.of(call);
    }

    private static Call tagRange(TagRange op, int granules) {
        int first = op.granules().first(granules);
        return call(CallType.STG, op.mm(), op.va())
                .with(Arg.TAG, op.tag())
                .with(Arg.GRANULE, first)
                .with(Arg.GRANULES, op.granules().end(granules) - first);
    }

    /**
     * A write to a shmem page is a write to the file: every mapping shows it, also one without a PTE. A write to a
     * private page must show at the pinned address or, after mremap or munmap, wherever the owner maps the page.
     */
    private static List<Call> dma(Dma op, Machine m) {
        Mm mm = m.mm(op.mm());
        PinnedPage pin = mm.pins().at(op.va());
        Offset offset = m.file().offsetOf(pin.page());
        if (offset != null) {
            return List.of(call(CallType.FILE_WRITE, op.mm(), op.va())
                    .with(Arg.OFF, offset.index())
                    .with(Arg.DATA, op.data()));
        }
        return m.bounds().vaIds().stream()
                .filter(va -> pin.placed() ? va.equals(op.va()) : pin.page().equals(mm.page(va)))
                .flatMap(va -> write(m, call(CallType.DMA, op.mm(), va).with(Arg.DATA, op.data())).stream())
                .toList();
    }

    private static List<Call> mremap(Mremap op) {
        List<Call> calls = new ArrayList<>(unmap(op.mm(), op.va().index() + op.size(), op.len() - op.size()));
        if (op.to() != null) {
            calls.addAll(unmap(op.mm(), op.to().index(), op.size()));
            calls.addAll(pages(move(op.mm(), new Moving(op.va(), op.len(), op.to(), op.size()))));
        } else if (op.size() > op.len()) {
            calls.add(move(op.mm(), new Moving(op.va(), op.len(), op.va(), op.size())));
        }
        return calls;
    }

    private static Call move(MmId mm, Moving move) {
        int len = Math.min(move.len(), move.size());
        return call(CallType.MREMAP, mm, move.from())
                .with(Arg.LEN, len)
                .with(Arg.TO, move.to().index())
                .with(Arg.GROW, move.size() - len);
    }

    private static List<Call> exit(Machine m, MmId mm) {
        List<Call> calls = new ArrayList<>(unmap(mm, 0, m.bounds().vas()));
        calls.add(call(CallType.EXIT, mm, Va.of(0)));
        return calls;
    }

    private static List<Call> unmap(MmId mm, int va, int len) {
        return len <= 0 ? List.of() : pages(call(CallType.MUNMAP, mm, Va.of(va)).with(Arg.LEN, len));
    }

    private static List<Call> pages(Call call) {
        return IntStream.range(0, call.len()).mapToObj(i -> page(call, i)).toList();
    }

    /** The part of a call that concerns its i-th page. A VMA grows with its last page. */
    static Call page(Call call, int i) {
        return call.with(Arg.VA, call.va() + i)
                .with(Arg.TO, call.get(Arg.TO) + i)
                .with(Arg.LEN, 1)
                .with(Arg.GROW, i == call.len() - 1 ? call.get(Arg.GROW) : 0);
    }

    static Call call(CallType type, MmId mm, Va va) {
        return Call.of(type).with(Arg.MM, mm.index()).with(Arg.VA, va.index());
    }
}
