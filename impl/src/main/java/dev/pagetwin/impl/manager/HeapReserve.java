package dev.pagetwin.impl.manager;

import java.lang.ref.SoftReference;

/**
 * Heap that the bytes and tags of pages must leave to all else, such as the rest of a step, or a munmap. The garbage
 * collector gives it up before any allocation fails.
 */
final class HeapReserve {
    /** G1 frees whole regions, each of which has up to a 2,048th of the heap. */
    private static final int BYTES = Math.clamp(Runtime.getRuntime().maxMemory() / 512, 4 << 20, 128 << 20);

    /** One for all managers, since they share the heap. */
    private static volatile SoftReference<byte[]> reserve = new SoftReference<>(null);

    private HeapReserve() {}

    /** Takes the reserve again if it was given up, which fails while the heap has no room for it. */
    static boolean isHeld() {
        if (reserve.get() == null) {
            try {
                reserve = new SoftReference<>(new byte[BYTES]);
            } catch (OutOfMemoryError _) {
                return false;
            }
        }
        return true;
    }
}
