package dev.pagetwin.spec.id;

import org.apiguardian.api.API;

/** Why a range is being zapped. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum ZapReason {
    MUNMAP,
    DONTNEED,
    EXIT
}
