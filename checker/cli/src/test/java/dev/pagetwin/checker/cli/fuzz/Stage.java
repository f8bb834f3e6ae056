package dev.pagetwin.checker.cli.fuzz;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Design;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Looks up a counterexample's design as the command line does: by name, among the built-in ones. */
final class Stage {
    private static final Path COMMITTED = Path.of(System.getProperty("pagetwin.root", ".."), "counterexamples");

    /** Each of so many committed ones is a seed, if it is small. */
    private static final int EVERY = 3;

    private static final int SMALL = 1300;

    private Stage() {}

    /** Some of the committed files, small ones of every kind. */
    static List<byte[]> seeds() throws IOException {
        List<byte[]> seeds = new ArrayList<>();
        try (Stream<Path> paths = Files.walk(COMMITTED)) {
            List<Path> files = paths.filter(file -> file.toString().endsWith(".cex"))
                    .filter(file -> file.toFile().length() < SMALL)
                    .sorted()
                    .toList();
            for (int i = 0; i < files.size(); i += EVERY) {
                seeds.add(Files.readAllBytes(files.get(i)));
            }
        }
        return seeds;
    }

    /** The design, or null if there is none of that name. */
    static Design design(Counterexample cex) {
        if (cex.bug() == null) {
            return Designs.named(cex.design());
        }
        SeededBug bug = SeededBugs.named(cex.bug());
        return bug == null ? null : bug.design();
    }
}
