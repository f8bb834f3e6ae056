package dev.pagetwin.checker.model.check;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.code.ClassFiles;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.report.ExploreTable;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Machine;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Writes the file of {@code explore --table}, and lets an interrupted command resume. A row holds too little to rebuild
 * the report, so each finished search is also saved as JSON in {@code FILE.unfinished}. Its name is a digest of the
 * code and the parameters, so it is reused only if both are unchanged.
 */
final class TableFile {
    private final Path file;
    private final Path savedResultsDirectory;
    private final ExploreTable table;

    /** Null if results of this design cannot be reused. */
    private final @Nullable String codeDigest;

    private int reusedRows;

    private record SavedResult(SearchResult outcome, long bytes, long nanos) {}

    TableFile(Path file, Design design, boolean requiresEveryOperation) {
        this.file = file;
        this.savedResultsDirectory = Path.of(file + ".unfinished");
        this.table = new ExploreTable(requiresEveryOperation);
        this.codeDigest = digestOf(design);
    }

    /** Null if results cannot be reused. For example, a saved result does not record which lines of C have run. */
    private static @Nullable String digestOf(Design design) {
        // One class each from the specification, the implementation and the checker.
        List<Path> pagetwinCode = ClassFiles.locationsOf(Machine.class, Kernel.class, TableFile.class);
        String loadedDesignDigest = design.origin().digest();
        if (loadedDesignDigest != null) {
            return Digest.of(loadedDesignDigest, ClassFiles.digest(pagetwinCode));
        }
        // A built-in design is part of pagetwin's code.
        boolean isBuiltIn = Designs.ALL.contains(design);
        return isBuiltIn ? ClassFiles.digest(pagetwinCode) : null;
    }

    private @Nullable Path savedFile(ExplorationSettings settings) {
        Design design = settings.design();
        String digest = codeDigest;
        if (digest == null) {
            return null;
        }
        String limits = List.of(settings.compare(), settings.symmetry(), settings.depth(), settings.maxStates())
                .toString();
        String name = Digest.of(
                digest,
                settings.preset().name(),
                settings.preset().bounds().toString(),
                design == null ? "" : design.name(),
                limits);
        return savedResultsDirectory.resolve(name + ".json");
    }

    @Nullable
    ExplorationResult reuseSavedRow(ExplorationSettings settings) {
        Path source = savedFile(settings);
        SavedResult saved = source == null || !Files.isRegularFile(source) ? null : read(source);
        if (saved == null) {
            return null;
        }
        ExplorationResult row = new ExplorationResult(
                settings, saved.outcome(), /* failingSteps= */ null, saved.bytes(), saved.nanos());
        table.add(row);
        reusedRows++;
        return row;
    }

    /** Returns null if the file is damaged, so that the search runs again. */
    private static @Nullable SavedResult read(Path source) {
        try {
            SavedResult saved = new Gson().fromJson(Files.readString(source), SavedResult.class);
            return saved == null || saved.outcome() == null ? null : saved;
        } catch (IOException | JsonParseException damaged) {
            return null;
        }
    }

    /** @throws BadInput if a file cannot be written */
    void add(ExplorationResult row, List<String> presetsNotSearched) {
        table.add(row);
        Path target = savedFile(row.settings());
        // Any other search was cut short by a failure, an interrupt or a full heap, so it must run again.
        boolean finished = row.outcome().status() == SearchResult.Status.EXHAUSTED
                || row.outcome().distinctStates() > row.settings().maxStates();
        if (target != null && finished && row.failingSteps() == null) {
            Output.write(target, new Gson().toJson(new SavedResult(row.outcome(), row.peakBytes(), row.nanos())));
        }
        Output.write(file, table.text(presetsNotSearched));
    }

    /**
     * Unless interrupted, deletes the saved results, so that the next command starts from the first row.
     *
     * @throws BadInput if a file cannot be written
     */
    void finish(List<String> presetsNotSearched, boolean interrupted) {
        Output.write(file, table.text(presetsNotSearched));
        try {
            if (!interrupted && Files.isDirectory(savedResultsDirectory)) {
                try (DirectoryStream<Path> entries = Files.newDirectoryStream(savedResultsDirectory)) {
                    for (Path entry : entries) {
                        if (Directories.name(entry).matches("\\p{XDigit}{24}\\.json")) {
                            Files.delete(entry);
                        }
                    }
                }
                Files.delete(savedResultsDirectory);
            }
        } catch (DirectoryNotEmptyException _) {
            // The other files are the user's.
        } catch (IOException e) {
            throw new BadInput(savedResultsDirectory + ": cannot be deleted, " + Output.reason(e));
        }
    }

    List<String> notes() {
        return reusedRows == 0
                ? List.of()
                : List.of("kept " + Phrases.count(reusedRows, "row") + " of " + file + " from an interrupted run");
    }
}
