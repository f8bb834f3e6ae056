package dev.pagetwin.spec.id;

import org.apiguardian.api.API;

/** The error of a failed operation. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum Errno {
    /** No page, no tag buffer, or no room for a swap count. */
    ENOMEM,
    /** No free swap slot. */
    ENOSPC,
    /** The page is in use, for example because it has an extra reference. */
    EBUSY,
    /** Try again: for example, a fault has lost a race, or a folio to move or split has an extra reference. */
    EAGAIN,
    /** A fatal signal. */
    EINTR,
    /** Unrecoverable: the process gets SIGBUS. */
    EFAULT
}
