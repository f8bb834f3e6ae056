package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Page;

/** Swap, migration, shmem and {@code PROT_NONE} preserve tags, however a design stores them. */
final class NoLostTags implements Invariant {
    @Override
    public String sentence() {
        return "Swap entries, migration entries, shmem and PROT_NONE PTEs preserve the tags last stored.";
    }

    @Override
    public String harm() {
        return "the tags that {0} stored at {1} are lost";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.nonPresent(
                m, (mm, va, back, stored) -> checks.expect(back.tags().equals(stored.tags()), mm, va));
        PteWalker.present(m, (mm, va, entry, stored) -> {
            if (!entry.exposesTags()) {
                Page page = m.page(entry.page());
                // NoStaleTags checks for another owner's tags.
                checks.expect(page.tagged() || page.tags().equals(stored.tags()), mm, va);
            }
        });
    }
}
