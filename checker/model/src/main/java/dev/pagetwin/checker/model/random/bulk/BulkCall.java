package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.CallChecker;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Mmap;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * A call of {@link Bulk} with its arguments, or a single step that {@link Bulk} lacks.
 *
 * @param onSpec runs the call on the specification
 * @param onKernel runs the call on the implementation
 * @param simpler the calls that a shrinker should try in place of this one
 */
record BulkCall(
        String name,
        String arguments,
        Function<BulkSpecification, Result> onSpec,
        ToLongFunction<Kernel> onKernel,
        Supplier<List<BulkCall>> simpler) {
    static BulkCall step(Op op) {
        return new BulkCall("step", OpText.of(op), spec -> spec.step(op), CallChecker.asCall(op), List::of);
    }

    static BulkCall mmap(PageSpan span, boolean mte) {
        return step(new Mmap(MmId.of(span.mm()), Va.of(span.va()), span.len(), Prot.RW, mte));
    }

    static BulkCall fork(int mm, int child) {
        return new BulkCall(
                "fork",
                "mm=" + MmId.of(mm).symbol() + " child=" + MmId.of(child).symbol(),
                spec -> spec.fork(mm, child),
                kernel -> kernel.bulk().fork(mm, child),
                List::of);
    }

    static BulkCall exit(int mm) {
        return new BulkCall(
                "exit",
                "mm=" + MmId.of(mm).symbol(),
                spec -> spec.exit(mm),
                kernel -> kernel.bulk().exit(mm),
                List::of);
    }

    static BulkCall munmap(PageSpan span) {
        return new BulkCall(
                "munmap",
                span.toString(),
                spec -> spec.munmap(span.mm(), span.va(), span.len()),
                kernel -> kernel.bulk().munmap(span.mm(), span.va(), span.len()),
                onShorterSpans(span, shorter -> munmap(shorter)));
    }

    static BulkCall mprotect(PageSpan span, Prot prot, boolean mte) {
        return new BulkCall(
                "mprotect",
                span + " prot=" + prot + " mte=" + mte,
                spec -> spec.mprotect(span.mm(), span.va(), span.len(), prot, mte),
                kernel -> kernel.bulk().mprotect(span.mm(), span.va(), span.len(), prot, mte),
                onShorterSpans(span, shorter -> mprotect(shorter, prot, mte)));
    }

    static BulkCall mremap(PageSpan span, int size, int to) {
        return new BulkCall(
                "mremap",
                span + " size=" + size + (to == Ids.NO_VPN ? "" : " to=" + to),
                spec -> spec.mremap(span.mm(), span.va(), span.len(), size, to),
                kernel -> kernel.bulk().mremap(span.mm(), span.va(), span.len(), size, to),
                onShorterSpans(span, shorter -> mremap(shorter, size, to)));
    }

    static BulkCall populate(PageSpan span, int firstPage, int value) {
        return new BulkCall(
                "populate",
                span + " page=" + firstPage + " value=" + value,
                spec -> spec.populate(span.mm(), span.va(), span.len(), firstPage, value),
                kernel -> kernel.bulk().populate(span.mm(), span.va(), span.len(), firstPage, value),
                onShorterSpans(span, shorter -> populate(shorter, firstPage, value)));
    }

    static BulkCall setTags(PageSpan span, RandomTagRuns tags) {
        return new BulkCall(
                "setTags",
                span + " " + tags,
                spec -> spec.setTags(span.mm(), span.va(), span.len(), tags),
                kernel -> kernel.bulk().setTags(span.mm(), span.va(), span.len(), tags),
                onShorterSpans(span, shorter -> setTags(shorter, tags)));
    }

    static BulkCall swapOut(PageSpan span, int firstSlot) {
        return new BulkCall(
                "swapOut",
                span + " slot=" + firstSlot,
                spec -> spec.swapOut(span.mm(), span.va(), span.len(), firstSlot),
                kernel -> kernel.bulk().swapOut(span.mm(), span.va(), span.len(), firstSlot),
                onShorterSpans(span, shorter -> swapOut(shorter, firstSlot)));
    }

    static BulkCall swapIn(PageSpan span, int firstPage) {
        return new BulkCall(
                "swapIn",
                span + " page=" + firstPage,
                spec -> spec.swapIn(span.mm(), span.va(), span.len(), firstPage),
                kernel -> kernel.bulk().swapIn(span.mm(), span.va(), span.len(), firstPage),
                onShorterSpans(span, shorter -> swapIn(shorter, firstPage)));
    }

    static BulkCall swapoff(int device, int firstPage) {
        return new BulkCall(
                "swapoff",
                "device=" + device + " page=" + firstPage,
                spec -> spec.swapoff(device, firstPage),
                kernel -> kernel.bulk().swapoff(device, firstPage),
                List::of);
    }

    private static Supplier<List<BulkCall>> onShorterSpans(PageSpan span, Function<PageSpan, BulkCall> call) {
        return () -> span.shorter().stream().map(call).toList();
    }

    @Override
    public String toString() {
        return name + " " + arguments;
    }
}
