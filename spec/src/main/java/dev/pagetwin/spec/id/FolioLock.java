package dev.pagetwin.spec.id;

import org.apiguardian.api.API;

/**
 * The path that has isolated a folio and holds its lock between two steps. The owner holds a reference, too.
 *
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>to</th><th>by</th></tr>
 * <tr><td>NONE</td><td>RECLAIM</td><td>{@code reclaim.add-to-swap}, {@code reclaim.isolate}</td></tr>
 * <tr><td>RECLAIM</td><td>NONE</td><td>drop, putback, or writeback unless it writes synchronously</td></tr>
 * <tr><td>NONE</td><td>PAGEOUT</td><td>{@code pageout.isolate}</td></tr>
 * <tr><td>PAGEOUT</td><td>RECLAIM</td><td>{@code pageout.writepage}</td></tr>
 * <tr><td>PAGEOUT</td><td>NONE</td><td>a writepage that fails, or {@code pageout.putback}</td></tr>
 * <tr><td>NONE</td><td>MIGRATION</td><td>{@code migrate.isolate}</td></tr>
 * <tr><td>MIGRATION</td><td>NONE</td><td>{@code migrate.finish}</td></tr>
 * <tr><td>a new folio</td><td>DESTINATION</td><td>{@code migrate-alloc}, {@code migrate.copy}</td></tr>
 * <tr><td>MIGRATION, moved</td><td>OFFLINE</td><td>{@code soft-offline}</td></tr>
 * <tr><td>DESTINATION</td><td>NONE</td><td>the end of the source's migration, or {@code migrate.undo}</td></tr>
 * <tr><td>NONE</td><td>COLLAPSE</td><td>{@code collapse}</td></tr>
 * <tr><td>COLLAPSE</td><td>NONE</td><td>{@code collapse.install}, {@code collapse.abort}</td></tr>
 * </table>
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum FolioLock {
    /** Unlocked. */
    NONE,
    /** Reclaim, during swap-out. */
    RECLAIM,
    /** Migration, as the source. */
    MIGRATION,
    /** Migration, as the destination. */
    DESTINATION,
    /** Reclaim, moving a shmem folio from the page cache to the swap cache. */
    PAGEOUT,
    /** khugepaged, as a source of a collapse. */
    COLLAPSE,
    /** Soft-offlined: the frame is never used again. */
    OFFLINE
}
