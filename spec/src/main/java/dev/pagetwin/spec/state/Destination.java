package dev.pagetwin.spec.state;

import org.apiguardian.api.API;

/**
 * The destination of a migrating folio.
 *
 * @param page the first frame of the new folio
 * @param moved whether the destination has replaced the source ({@code folio_migrate_mapping})
 * @param empty whether the destination is only allocated, and nothing was copied to it yet
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Destination(Pfn page, boolean moved, boolean empty) {
    /** A destination that holds a copy. */
    public Destination(Pfn page, boolean moved) {
        this(page, moved, /* empty= */ false);
    }

    /** A destination that awaits the copy. */
    public static Destination allocated(Pfn page) {
        return new Destination(page, /* moved= */ false, /* empty= */ true);
    }
}
