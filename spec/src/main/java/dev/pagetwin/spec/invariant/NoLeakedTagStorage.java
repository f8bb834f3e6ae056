package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** Saved tags without an owner leak memory, and may be restored to the wrong page. */
final class NoLeakedTagStorage implements Invariant {
    @Override
    public String sentence() {
        return "All saved tags have an owner.";
    }

    @Override
    public String harm() {
        return "saved tags leak: {0}";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        checks.expect(
                accounting.leakedTags().isEmpty(),
                accounting.leakedTags().stream().limit(1).toArray());
    }
}
