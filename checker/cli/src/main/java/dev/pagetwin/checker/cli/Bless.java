package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Updates the committed counterexamples. Hand-written prose is kept if the steps are unchanged. */
final class Bless {
    private final Path directory;
    private final Map<String, CexFile> present = new LinkedHashMap<>();

    /** Reads the existing files, so that errors appear before the search. */
    Bless(Path directory, List<SeededBug> bugs) {
        this.directory = directory;
        Output.checkWritable(directory);
        for (SeededBug bug : bugs) {
            Path file = file(bug);
            if (Files.exists(file)) {
                present.put(bug.id(), CexFiles.read(file));
            }
        }
    }

    private Path file(SeededBug bug) {
        return directory.resolve(bug.category()).resolve(bug.id() + Counterexamples.EXTENSION);
    }

    /** Writes the file if it is missing or differs in more than prose, and returns a status message. */
    String bless(SeededBug bug, Counterexample found) {
        CexFile old = present.get(bug.id());
        Counterexample written = old == null ? found : merged(old.counterexample(), found);
        if (written == null) {
            return "kept: as short, other steps";
        }
        if (old != null && Counterexamples.print(written).equals(old.text())) {
            return "unchanged";
        }
        CexFiles.write(file(bug), written);
        if (old == null) {
            return "written";
        }
        return sameSteps(old.counterexample(), found) ? "updated, prose kept" : "replaced, description to review";
    }

    /** The replacement, or null to keep the old file. */
    private static @Nullable Counterexample merged(Counterexample old, Counterexample found) {
        if (!sameSteps(old, found)) {
            boolean better = !sameMachine(old, found)
                    || found.steps().size() < old.steps().size();
            return better ? found.named(old.id(), old.title()) : null;
        }
        // The same steps from another seed are no news, and what an exhaustive search proved is not taken back.
        return found.named(old.id(), old.title())
                .withDescription(old.description(), old.why())
                .withEnd(found.end() == null ? old.end() : found.end())
                .withMinimal(old.minimal())
                .withSource(old.source());
    }

    private static boolean sameMachine(Counterexample old, Counterexample found) {
        // A file keeps its own bounds when its bug moves to another preset.
        boolean moved = !old.preset().equals(found.preset());
        return (moved || old.bounds().equals(found.bounds())) && old.compare() == found.compare();
    }

    private static boolean sameSteps(Counterexample old, Counterexample found) {
        return sameMachine(old, found) && old.steps().equals(found.steps());
    }
}
