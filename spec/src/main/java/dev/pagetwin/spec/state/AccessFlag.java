package dev.pagetwin.spec.state;

import org.apiguardian.api.API;

/**
 * The access flag of a PTE ({@code pte_young}). Stores and {@code age.touch} set it, but {@code load} and {@code ldg}
 * do not. Reclaim and madvise clear it for a whole folio. It never blocks an operation.
 *
 * <p>New PTEs are young. Not modelled, as nothing depends on it: old PTEs from fork and swapoff, the young bit of
 * migration entries, and aging of a single page by madvise.
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum AccessFlag {
    /** Accessed, or newly installed. */
    YOUNG,
    /** Not accessed through any PTE of the folio in this address space. */
    OLD,
    /** Not accessed through this PTE, but an access to another page of the folio may have set its flag. */
    UNKNOWN
}
