package dev.pagetwin.spec.state;

import org.apiguardian.api.API;

/**
 * A PMD mapping of a whole folio ({@code pmd_leaf}). Its attributes are stored per page, as if PTE-mapped.
 *
 * @param order the folio order
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Leaf(int order) {
    /** How many pages it maps. */
    public int pages() {
        return 1 << order;
    }
}
