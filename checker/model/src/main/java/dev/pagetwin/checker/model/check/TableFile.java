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
 * Writes the file of {@code explore --table}, which has one row for each search, and lets an interrupted command
 * resume.
 *
 * <p>The table is written again after each search. A row holds too little to rebuild the report, so the full result of
 * a search that has finished without a failure is also saved, as a JSON file in the directory {@code FILE.unfinished}.
 * The name of the JSON file is a digest of the code and of the search's parameters. So a later command reuses a result
 * only if both are unchanged. The directory is deleted when the searches end without an interrupt.
 */
final class TableFile {
    private final Path file;
    private final Path savedResultsDirectory;
    private final ExploreTable table;

    /** The digest of pagetwin's and the design's code; null if results of this design cannot be reused. */
    private final @Nullable String codeDigest;

    private int reusedRows;

    /** The JSON form of a finished search, with the memory and the time that it took. */
    private record SavedResult(SearchResult outcome, long bytes, long nanos) {}

    /** @param requiresEveryOperation whether a search must have run every operation that it enables at least once */
    TableFile(Path file, Design design, boolean requiresEveryOperation) {
        this.file = file;
        this.savedResultsDirectory = Path.of(file + ".unfinished");
        this.table = new ExploreTable(requiresEveryOperation);
        this.codeDigest = digestOf(design);
    }

    /**
     * A digest of pagetwin's code and the design's code, or null if results of this design cannot be reused. For
     * example, the report for a design in C says which lines have run, and a saved result does not record that.
     */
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

    /** The file for the full result of a search, or null if results cannot be reused. */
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

    /**
     * If an earlier command has saved the result of this search, adds that result to the table and returns it.
     * Otherwise returns null.
     */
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

    /** Reads a saved result. Returns null if the file is damaged, so that the search runs again. */
    private static @Nullable SavedResult read(Path source) {
        try {
            SavedResult saved = new Gson().fromJson(Files.readString(source), SavedResult.class);
            return saved == null || saved.outcome() == null ? null : saved;
        } catch (IOException | JsonParseException damaged) {
            return null;
        }
    }

    /**
     * Adds a new row, and writes the table.
     *
     * @param presetsNotSearched the presets (machine configurations) that have yet to be searched
     * @throws BadInput if a file cannot be written
     */
    void add(ExplorationResult row, List<String> presetsNotSearched) {
        table.add(row);
        Path target = savedFile(row.settings());
        // A search is finished if it has visited every state, or has passed its limit on states. Any other search was
        // cut short by a failure, an interrupt or a full heap, so a later command must run it again.
        boolean finished = row.outcome().status() == SearchResult.Status.EXHAUSTED
                || row.outcome().distinctStates() > row.settings().maxStates();
        if (target != null && finished && row.failingSteps() == null) {
            Output.write(target, new Gson().toJson(new SavedResult(row.outcome(), row.peakBytes(), row.nanos())));
        }
        Output.write(file, table.text(presetsNotSearched));
    }

    /**
     * Writes the table for the last time. Unless the search was interrupted, the saved results are deleted, so the next
     * command starts from the first row again.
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

    /** A note for the report on how many rows were reused; empty if no row was. */
    List<String> notes() {
        return reusedRows == 0
                ? List.of()
                : List.of("kept " + Phrases.count(reusedRows, "row") + " of " + file + " from an interrupted run");
    }
}
