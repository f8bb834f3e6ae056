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
 * Updates the committed counterexamples for {@code hunt --bless}. A file with the same setup (bounds and comparison)
 * and steps is regenerated, and keeps its hand-written description. It is replaced if the setup differs or the new one
 * is shorter.
 */
final class CounterexampleUpdater {
    private final Path directory;
    private final Map<String, CexFile> committedByBugId = new LinkedHashMap<>();

    /** Reads the existing files, so that a malformed file is reported before the search starts. */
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

    /** Returns a few words on what was done. */
    String update(SeededBug bug, Counterexample found) {
        CexFile old = committedByBugId.get(bug.id());
        Counterexample written = old == null ? found : chooseReplacement(old.counterexample(), found);
        if (written == null) {
            return "kept: as short, other steps";
        }
        if (old != null && Counterexamples.print(written).equals(old.text())) {
            return "unchanged";
        }
        // --bless asks for this very file.
        Output.write(file(bug), Counterexamples.print(written));
        if (old == null) {
            return "written";
        }
        return sameSetupAndSteps(old.counterexample(), found)
                ? "updated, prose kept"
                : "replaced, description to review";
    }

    /** The replacement, or null to keep the old file. */
    private static @Nullable Counterexample chooseReplacement(Counterexample old, Counterexample found) {
        if (!sameSetupAndSteps(old, found)) {
            boolean isShorter = found.steps().size() < old.steps().size();
            boolean replacesOld = isShorter || !sameSetup(old, found);
            return replacesOld ? found.withIdAndTitle(old.id(), old.title()) : null;
        }
        // The steps are the same, so the old description, impact, minimality and source still hold.
        return found.withIdAndTitle(old.id(), old.title())
                .withDescription(old.description(), old.why())
                .withImpact(found.impact() == null ? old.impact() : found.impact())
                .withMinimal(old.minimal())
                .withSource(old.source());
    }

    private static boolean sameSetup(Counterexample old, Counterexample found) {
        // The bounds come from the preset, so they are not compared if the preset has changed.
        boolean presetHasChanged = !old.preset().equals(found.preset());
        boolean boundsAreAcceptable = presetHasChanged || old.bounds().equals(found.bounds());
        return boundsAreAcceptable && old.compare() == found.compare();
    }

    private static boolean sameSetupAndSteps(Counterexample old, Counterexample found) {
        return sameSetup(old, found) && old.steps().equals(found.steps());
    }
}
