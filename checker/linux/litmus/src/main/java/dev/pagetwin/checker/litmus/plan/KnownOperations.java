package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.HashSet;
import java.util.Set;

/**
 * The operations that {@code pagetwin linux} can translate for a real kernel. A newer one gives SKIP. They are listed
 * by hand, so that a lost entry of a translation table fails a test instead of giving SKIP.
 */
public record KnownOperations(Set<String> names) {
    public static final KnownOperations LISTED = new KnownOperations(Set.of("""
            age.cold age.reference age.touch batch.discard batch.fork batch.free batch.move batch.protect batch.zap
            collapse collapse.abort collapse.copy collapse.install cow.copy cow.map cow.reuse dirty-pte dma exit fault
            flush-slot fork fork-copy fork.copy-pte free-swap gup-write ksm.merge ksm.merge-zero ksm.protect
            large-reuse large-swap-in.map large-swap-in.read large.fault lazy-free.discard lazy-free.mark ldg load
            madvise madvise-fork migrate-alloc migrate.copy migrate.finish migrate.isolate migrate.move migrate.remap
            migrate.undo migrate.unmap mlock mmap mprotect mprotect.change-pte mprotect.clear-tags mremap mremap.clear
            mremap.move-pte munlock munmap pageout.drop pageout.isolate pageout.putback pageout.unmap
            pageout.writepage pin pmd.fault pmd.remap pmd.reuse pmd.split pmd.unmap ptrace.finish ptrace.peek
            ptrace.poke punch readahead reclaim.add-to-swap reclaim.drop reclaim.end-writeback reclaim.isolate
            reclaim.putback reclaim.unmap reclaim.writeback replace-folio shmem.add shmem.fault shmem.lookup
            shmem.mmap shmem.swap-in shmem.unuse smmu.store smmu.touch soft-offline split stg storage.claim
            storage.evacuate storage.fail storage.map storage.pin storage.reserve store swap-in-free.set-pte
            swap-in-free.slot swap-in.lookup swap-in.map swap-in.read swap-in.retry swapoff swapoff.finish
            swapoff.interrupt swapon tag-heap tag-init tag-range tagged-alloc.large tagged-alloc.small unpin
            unshare.copy unshare.reuse unuse willneed writable-swap-in zap zero-page.cow zero-page.fault
            zero-page.remap zero-page.skip
            """.split("\\s+")));

    /** A bulk call needs no translation, and so is never missing. */
    public boolean isUnknown(OpKind kind) {
        return !names.contains(kind.name()) && !Ops.BULK_KINDS.contains(kind);
    }

    /** The list as it would be if this operation were new. */
    public KnownOperations without(String name) {
        Set<String> others = new HashSet<>(names);
        others.remove(name);
        return new KnownOperations(Set.copyOf(others));
    }

    public static String whySkipped(OpKind kind) {
        return "pagetwin linux does not know the operation " + kind.name()
                + "; checker/linux/docs/extend.md says how to add it to KnownOperations";
    }
}
