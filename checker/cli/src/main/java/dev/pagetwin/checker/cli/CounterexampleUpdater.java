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

/**
 * Implements {@code hunt --bless}, which updates the counterexample files that the repository has for the seeded bugs.
 *
 * <p>A newly found counterexample replaces the committed one if it is shorter, or if the committed one is for other
 * bounds or another comparison mode. If both have the same steps, the file is refreshed and keeps its hand-written
 * description.
 */
final class CounterexampleUpdater {
    private final Path directory;
    /** The files that exist before the search. */
    private final Map<String, CexFile> committedByBugId = new LinkedHashMap<>();

    /** Reads the existing files, so that errors appear before the search. */
    CounterexampleUpdater(Path directory, List<SeededBug> bugs) {
        this.directory = directory;
        Output.checkWritable(directory);
        for (SeededBug bug : bugs) {
            Path file = file(bug);
            if (Files.exists(file)) {
                committedByBugId.put(bug.id(), CexFiles.read(file));
            }
        }
    }

    private Path file(SeededBug bug) {
        return directory.resolve(bug.category()).resolve(bug.id() + Counterexamples.EXTENSION);
    }

    /** Writes the file if it is missing or differs in more than prose, and returns a status message. */
    String update(SeededBug bug, Counterexample found) {
        CexFile old = committedByBugId.get(bug.id());
        Counterexample written = old == null ? found : chooseReplacement(old.counterexample(), found);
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
    private static @Nullable Counterexample chooseReplacement(Counterexample old, Counterexample found) {
        if (!sameSteps(old, found)) {
            boolean isShorter = found.steps().size() < old.steps().size();
            boolean replacesOld = isShorter || !sameMachine(old, found);
            return replacesOld ? found.withIdAndTitle(old.id(), old.title()) : null;
        }
        // The steps are the same. Keep the old prose, the old source (its seed), and any proof that they are minimal.
        return found.withIdAndTitle(old.id(), old.title())
                .withDescription(old.description(), old.why())
                .withEnd(found.end() == null ? old.end() : found.end())
                .withMinimal(old.minimal())
                .withSource(old.source());
    }

    /** Whether both counterexamples have the same model bounds and the same comparison mode. */
    private static boolean sameMachine(Counterexample old, Counterexample found) {
        // A file keeps its own bounds when its bug moves to another preset.
        boolean moved = !old.preset().equals(found.preset());
        return (moved || old.bounds().equals(found.bounds())) && old.compare() == found.compare();
    }

    private static boolean sameSteps(Counterexample old, Counterexample found) {
        return sameMachine(old, found) && old.steps().equals(found.steps());
    }
}
