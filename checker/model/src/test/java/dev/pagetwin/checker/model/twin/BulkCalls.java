package dev.pagetwin.checker.model.twin;

import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.impl.bulk.TagPattern;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;

/** The calls of {@link Bulk}, as both the specification and the implementation offer them to a test. */
interface BulkCalls {
    Result fork(int mm, int child);

    Result exit(int mm);

    Result munmap(int mm, int va, int len);

    Result mprotect(int mm, int va, int len, Prot prot, boolean mte);

    Result mremap(int mm, int va, int len, int size, int to);

    Result populate(int mm, int va, int len, int firstPage, int value);

    Result setTags(int mm, int va, int len, TagPattern pattern);

    Result swapOut(int mm, int va, int len, int firstSlot);

    Result swapIn(int mm, int va, int len, int firstPage);

    Result swapoff(int device, int firstPage);
}
