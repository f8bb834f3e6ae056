package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** A tag storage block holds either tags or data, never both. */
final class TagBlockHoldsTagsOrData implements Invariant {
    @Override
    public String sentence() {
        return "A tag storage block that holds tags holds no data.";
    }

    @Override
    public String harm() {
        return "the data in block {0} and the tags of other pages overwrite each other";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.pages().forEach((id, page) -> {
            if (page.reserved()) {
                checks.expect(!m.taggable(id) || m.empty(m.block(id)), id);
            }
        });
    }
}
