package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.shared.StaleTagFlags;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.spec.id.Rejection;

/**
 * The entry to {@code mte_sync_tags} from mprotect. The hooks run later, and see the page as it is now: see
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
