package dev.pagetwin.spec.id;

import org.apiguardian.api.API;

/**
 * The allocation state of a swap slot.
 *
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>to</th><th>by</th></tr>
 * <tr><td>FREE</td><td>IN_USE</td><td>{@code reclaim.add-to-swap}, {@code pageout.writepage}</td></tr>
 * <tr><td>IN_USE</td><td>IN_SLOT_CACHE</td><td>the last user gone and no page cached, swap slot cache on</td></tr>
 * <tr><td>IN_USE</td><td>FREE</td><td>the same, swap slot cache off or swapoff running</td></tr>
 * <tr><td>IN_USE</td><td>FREE</td><td>a large folio leaves the swap cache, and none of its slots has a user</td></tr>
 * <tr><td>IN_SLOT_CACHE</td><td>FREE</td><td>{@code flush-slot}, {@code swapoff}</td></tr>
 * </table>
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum SlotState {
    /** Available for allocation; holds no data and no saved tags. */
    FREE,
    /** Referenced by swap entries, the swap cache or a swap cache bypass read. */
    IN_USE,
    /** Unreferenced, in the per-CPU swap slot cache; may still have saved tags. */
    IN_SLOT_CACHE
}
