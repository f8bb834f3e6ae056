package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.twin.Design;

/** Supplies a design whose files may be saved while the page is open. */
@FunctionalInterface
public interface DesignVersions {
    /**
     * The design as of the last call of {@link #version}.
     *
     * @throws BadInput if it does not compile or load
     */
    Design load();

    /** Looks at the files. The number grows at each save. */
    default int version() {
        return 0;
    }
}
