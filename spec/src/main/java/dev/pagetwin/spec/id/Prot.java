package dev.pagetwin.spec.id;

import org.apiguardian.api.API;

/** The access permissions of a VMA or PTE, weakest first. */
@API(status = API.Status.MAINTAINED, since = "2.1")
public enum Prot {
    NONE,
    RO,
    RW;

    public boolean readable() {
        return this != NONE;
    }

    public boolean writable() {
        return this == RW;
    }

    /** The weaker of the two. */
    public Prot min(Prot other) {
        return compareTo(other) <= 0 ? this : other;
    }
}
