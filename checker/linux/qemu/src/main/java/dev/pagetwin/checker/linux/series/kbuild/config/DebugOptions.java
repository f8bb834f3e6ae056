package dev.pagetwin.checker.linux.series.kbuild.config;

import java.util.List;

/** The costly checks that a kernel is built with, on top of its config. */
public enum DebugOptions {
    NONE(""),
    LOCKDEP("lockdep", "DEBUG_KERNEL", "PROVE_LOCKING"),
    KASAN_AND_LOCKDEP("debug", "DEBUG_KERNEL", "KASAN", "KASAN_GENERIC", "PROVE_LOCKING", "DEBUG_ATOMIC_SLEEP");

    private final String label;
    private final List<String> symbols;

    DebugOptions(String label, String... symbols) {
        this.label = label;
        this.symbols = List.of(symbols);
    }

    /** The name in reports, which is also that of the command line option; empty for {@link #NONE}. */
    public String label() {
        return label;
    }

    List<String> options() {
        return symbols.stream().map(symbol -> "CONFIG_" + symbol).toList();
    }
}
