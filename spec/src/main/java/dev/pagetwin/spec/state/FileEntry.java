package dev.pagetwin.spec.state;

import org.apiguardian.api.API;

/** A populated index of the shmem file's page cache. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public sealed interface FileEntry
        // The clause fixes the order in which reflection lists these types. Otherwise javac would choose it.
        permits FileEntry.Resident, FileEntry.Swapped {
    /**
     * A resident page. The page cache holds a reference.
     *
     * @param page the frame
     */
    record Resident(Pfn page) implements FileEntry {}

    /**
     * A swapped-out page. The shmem file is the slot's only user ({@code SWAP_MAP_SHMEM}).
     *
     * @param slot the slot
     */
    record Swapped(SlotId slot) implements FileEntry {}
}
