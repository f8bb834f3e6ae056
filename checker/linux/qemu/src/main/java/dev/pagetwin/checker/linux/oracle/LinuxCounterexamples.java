package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The committed files that are for kernels: programs of system calls, litmus tests and the lists of known bugs. */
public final class LinuxCounterexamples {
    public static final String DIRECTORY = "checker/linux/counterexamples";

    private LinuxCounterexamples() {}

    public static Path directory() {
        return Counterexamples.directory().resolveSibling(DIRECTORY);
    }

    /** The counterexamples that a check of a kernel replays: these and the model's, sorted by category and name. */
    public static List<Path> withThoseOfModel() {
        SortedMap<String, Path> byName = new TreeMap<>();
        for (Path top : List.of(Counterexamples.directory(), directory())) {
            CexFiles.listFilesBelow(top)
                    .forEach(file -> byName.put(top.relativize(file).toString(), file));
        }
        return List.copyOf(byName.values());
    }
}
