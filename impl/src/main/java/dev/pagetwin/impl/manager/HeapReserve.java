package dev.pagetwin.impl.manager;

import java.lang.ref.SoftReference;

/**
 * Heap that the bytes of pages must leave to all else, such as a refusal and the munmap after it. The garbage collector
 * gives it up before any allocation fails.
 */
final class HeapReserve {
    /** G1 frees whole regions, each of which has up to a 2,048th of the heap. */
    private static final int BYTES = Math.clamp(Runtime.getRuntime().maxMemory() / 512, 4 << 20, 128 << 20);

    /** One for all managers, since they share the heap. */
    private static volatile SoftReference<byte[]> reserve = new SoftReference<>(null);

    private HeapReserve() {}

    /** @throws OutOfMemoryError if the reserve was given up, and the heap has no room for it yet */
    static void require() {
        if (reserve.get() == null) {
            reserve = new SoftReference<>(new byte[BYTES]);
        }
    }
}
