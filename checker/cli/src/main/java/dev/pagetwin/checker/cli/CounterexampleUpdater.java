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
 * Updates the counterexample files in the repository, for {@code pagetwin hunt --bless}. There is one file for each
 * seeded bug, which is a bug that is kept on purpose to test pagetwin. {@code hunt} searches for these bugs again, and
 * passes each counterexample that it finds to {@link #update}.
 *
 * <p>The <em>setup</em> of a counterexample is the size of the model (its bounds), and the way in which the
 * implementation is compared with the specification. The bounds are ignored if the presets differ. There are three
 * cases:
 * <ul>
 *   <li>The setup and the steps are the same. The file is regenerated, but keeps its hand-written description.
 *   <li>The setup differs, or the new counterexample is shorter. The new counterexample replaces the old.
 *   <li>Otherwise the file is left alone.
 * </ul>
 */
final class CounterexampleUpdater {
    private final Path directory;
    /** The files that exist before the search. */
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

    /** Creates or updates the bug's file if necessary, and returns a few words that say what was done. */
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
        // The steps are the same, so these parts of the old file are still true:
        // - description and why: the hand-written explanation;
        // - impact: the further steps after which a program notices the bug (unless the search has found these anew);
        // - minimal: whether the steps are proved to be the fewest;
        // - source: the search that first found the steps.
        return found.withIdAndTitle(old.id(), old.title())
                .withDescription(old.description(), old.why())
                .withImpact(found.impact() == null ? old.impact() : found.impact())
                .withMinimal(old.minimal())
                .withSource(old.source());
    }

    private static boolean sameSetup(Counterexample old, Counterexample found) {
        // The bounds come from a preset, which is a named configuration of the model. If the bug is now searched for in
        // another preset, the old file may keep its own bounds, so they are not compared.
        boolean presetHasChanged = !old.preset().equals(found.preset());
        boolean boundsAreAcceptable = presetHasChanged || old.bounds().equals(found.bounds());
        return boundsAreAcceptable && old.compare() == found.compare();
    }

    private static boolean sameSetupAndSteps(Counterexample old, Counterexample found) {
        return sameSetup(old, found) && old.steps().equals(found.steps());
    }
}
