package dev.pagetwin.checker.csource.wasm;

import java.util.List;

/** The C source cannot be read, compiled or used, or no compiler is installed. */
public final class SourceException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<String> lines;
    private final boolean limit;

    public SourceException(String line) {
        this(List.of(line));
    }

    public SourceException(List<String> lines) {
        this(lines, /* limit= */ false);
    }

    public SourceException(List<String> lines, boolean limit) {
        super(String.join("\n", lines));
        this.lines = List.copyOf(lines);
        this.limit = limit;
    }

    /** Whether the cause is a limit of pagetwin rather than an error in the input. */
    public boolean isStubLimit() {
        return limit;
    }

    public List<String> lines() {
        return lines;
    }
}
