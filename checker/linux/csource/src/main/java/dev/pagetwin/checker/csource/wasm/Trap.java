package dev.pagetwin.checker.csource.wasm;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A fatal error in the C code, such as {@code BUG()}. Imports throw it without a location, which {@link WasmInstance}
 * adds.
 */
public final class Trap extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public Trap(String message) {
        this(message, null);
    }

    public Trap(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
