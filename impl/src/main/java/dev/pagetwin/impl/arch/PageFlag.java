package dev.pagetwin.impl.arch;

import org.apiguardian.api.API;

/** The state of a page that {@link ArchEnv#has} can test. Unless it says otherwise, a flag is that of the folio. */
@API(status = API.Status.MAINTAINED, since = "1.0")
public enum PageFlag {
    LOCKED,
    DIRTY,
    WRITEBACK,
    /** Clear after {@code MADV_FREE}. */
    SWAPBACKED,
    SWAPCACHE,
    /** The shmem file holds neither the page nor its swap slot. */
    ANON,
    /** {@code PageAnonExclusive}, a flag of the page. */
    ANON_EXCLUSIVE,
    KSM,
    MAPPED,
    PINNED,
    /** {@code PG_mte_tagged}, a flag of the page. */
    MTE_TAGGED,
    /** {@code PG_mte_lock}, a flag of the page. The bit stays set once the page is tagged. */
    MTE_LOCK
}
