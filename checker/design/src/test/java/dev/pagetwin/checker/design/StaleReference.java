package dev.pagetwin.checker.design;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.Bounds;

/** The reference on the machine that a user's design gets, whose frames boot with stale tags. */
record StaleReference() implements Design {
    @Override
    public String name() {
        return Designs.reference().name();
    }

    @Override
    public Kernel boot(Bounds bounds) {
        return Reference.bootWithStaleTags(bounds, Reference.hooksFor(bounds.profile()), Paths.REFERENCE);
    }
}
