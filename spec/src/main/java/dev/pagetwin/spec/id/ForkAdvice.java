package dev.pagetwin.spec.id;

import org.apiguardian.api.API;

/** The madvise values that affect fork; each pair sets and clears one VMA flag. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum ForkAdvice {
    /** The child does not have the VMA ({@code VM_DONTCOPY}). */
    DONTFORK,
    DOFORK,
    /** The child gets an empty VMA ({@code VM_WIPEONFORK}). */
    WIPEONFORK,
    KEEPONFORK
}
