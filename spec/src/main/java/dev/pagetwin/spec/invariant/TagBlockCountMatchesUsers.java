package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** The reference count of a tag storage block must match its users. */
final class TagBlockCountMatchesUsers implements Invariant {
    @Override
    public String sentence() {
        return "The count of a block of tag storage is the number of pages whose tags are in it.";
    }

    @Override
    public String risk() {
        return "tag storage block {0} is freed too early or never: tags and data may overwrite each other";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        accounting
                .storageUsers()
                .forEach((block, count) -> checks.expect(count == m.users(block).size(), block));
    }
}
