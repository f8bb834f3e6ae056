package dev.pagetwin.spec.id;

import org.apiguardian.api.API;

/** The error of a failed operation. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum Errno {
    /** No page, no tag buffer, or no room for a swap count. */
    ENOMEM,
    /** No free swap slot. */
    ENOSPC,
    /** The page has an extra reference. */
    EBUSY,
    /** Lost a race; retried from the start. */
    EAGAIN,
    /** A fatal signal. */
    EINTR,
    /** Unrecoverable: the process gets SIGBUS. */
    EFAULT
}
