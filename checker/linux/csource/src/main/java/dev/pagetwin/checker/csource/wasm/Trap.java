package dev.pagetwin.checker.csource.wasm;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A fatal error in the C code under test, such as a NULL dereference or {@code BUG()}.
 *
 * <p>Import implementations throw it without a location; {@link WasmInstance} adds the line or the call stack.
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
