package dev.pagetwin.spec.id;

import org.apiguardian.api.API;

/**
 * Whether a page's tags are valid.
 *
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>to</th><th>by</th></tr>
 * <tr><td>UNTAGGED</td><td>LOCKED</td><td>mprotect begins to clear the tags of a mapped page</td></tr>
 * <tr><td>LOCKED</td><td>TAGGED</td><td>the PTE becomes tagged</td></tr>
 * <tr><td>UNTAGGED</td><td>TAGGED</td><td>a zeroing allocation, a copy, a restore, a first tagged mapping</td></tr>
 * <tr><td>TAGGED</td><td>UNTAGGED</td><td>the page is freed</td></tr>
 * </table>
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum TagState {
    /** Neither {@code PG_mte_lock} nor {@code PG_mte_tagged}: the tags are undefined. */
    UNTAGGED,
    /** {@code PG_mte_lock} alone: a task is initialising the tags; others wait. */
    LOCKED,
    /** {@code PG_mte_tagged}: the tags are valid. */
    TAGGED
}
