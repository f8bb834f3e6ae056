package dev.pagetwin.checker.linux.coverage;

import java.util.List;

/** A function of C or assembly, from its signature to its end. */
record SourceFunction(String path, String name, List<Unit> units) {
    Unit signature() {
        return units.get(0);
    }

    int first() {
        return signature().first();
    }

    int last() {
        return units.get(units.size() - 1).last();
    }

    List<Unit> body() {
        return units.subList(1, units.size());
    }

    boolean mentions(String word) {
        return body().stream().anyMatch(unit -> unit.words().contains(word));
    }

    /** Whether only its own file can call it. */
    boolean local() {
        return path.endsWith(".c") && signature().words().contains("static");
    }
}
