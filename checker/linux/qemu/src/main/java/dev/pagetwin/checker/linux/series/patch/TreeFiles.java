package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Tells a kernel's sources from the other files that collect in a working tree. */
public final class TreeFiles {
    public static final String REPORT = "pagetwin-report.txt";

    private TreeFiles() {}

    /** Whether an entry of the tree's top directory is part of the kernel, unlike patches, reports and build output. */
    public static boolean isPartOfKernel(Path top) {
        String name = Directories.name(top);
        if (!Files.isDirectory(top)) {
            return name.matches("(Makefile|Kbuild|Kconfig|localversion).*");
        }
        if (name.equals("include")) {
            return true;
        }
        // The output directory of "make O=..." has a Makefile too, but also a link named "source".
        return name.matches("\\w.*")
                && !Files.isSymbolicLink(top.resolve("source"))
                && Stream.of("Makefile", "Kbuild", "Kconfig").anyMatch(file -> Files.exists(top.resolve(file)));
    }

    /** Whether a check wrote this file: its report, a counterexample, or the reproducer or report beside one. */
    public static boolean isOutput(String written, Predicate<String> exists) {
        // A file whose usual name was taken has a number.
        String path = written.replaceFirst("-\\d{1,7}(?=\\.\\w+$)", "");
        int dot = path.lastIndexOf('.');
        if (path.endsWith(REPORT)) {
            return true;
        }
        boolean hasCounterexample = dot > 0 && exists.test(path.substring(0, dot) + Counterexamples.EXTENSION);
        // The names that a check gives end in a hash. Without this test, a user's mm/swap.cex would hide mm/swap.c.
        return hasCounterexample && path.matches(".*-\\p{XDigit}{8}\\.\\w+");
    }
}
