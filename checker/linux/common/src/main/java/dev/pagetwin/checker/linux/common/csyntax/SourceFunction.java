package dev.pagetwin.checker.linux.common.csyntax;

import java.util.List;

/** A function of C or assembly, from its signature to its end. */
public record SourceFunction(String path, String name, List<Unit> units) {
    public Unit signature() {
        return units.getFirst();
    }

    public int first() {
        return signature().first();
    }

    public int last() {
        return units.getLast().last();
    }

    public List<Unit> body() {
        return units.subList(1, units.size());
    }

    public boolean mentions(String word) {
        return body().stream().anyMatch(unit -> unit.words().contains(word));
    }

    /** Whether only its own file can call it. */
    public boolean isStatic() {
        return path.endsWith(".c") && signature().words().contains("static");
    }
}
