package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.shared.StaleTagFlags;
import dev.pagetwin.spec.id.Rejection;

/**
 * The step in which mprotect enters {@code mte_sync_tags} and finds its next page untagged. It only records that. The
 * hooks run in a later step, and still see the page as untagged even if another task has tagged it meanwhile: see
 * {@link StaleTagFlags}.
 */
public class TagInit extends KernelPath {
    private final Mprotect mprotect;

    public TagInit(Core k, Mprotect mprotect) {
        super(k);
        this.mprotect = mprotect;
    }

    public long tagInit(int mm) {
        Rejection rejection = mprotect.canClearTags(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (k.calls.sawUntagged(mm)) {
            return ResultCode.rejected(Rejection.PTE_LOCKED);
        }
        k.calls.setSawUntagged(mm);
        return ResultCode.OK;
    }
}
