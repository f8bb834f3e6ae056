package dev.pagetwin.checker.linux.guest.vm;

/** QEMU or the executor failed. This says nothing about the kernel, so the run is INCONCLUSIVE. */
public final class GuestException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public GuestException(String message) {
        super(message);
    }
}
