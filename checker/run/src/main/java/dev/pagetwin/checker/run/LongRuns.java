package dev.pagetwin.checker.run;

import dev.pagetwin.checker.cex.AtomicFile;
import dev.pagetwin.checker.checkpoint.FormatException;
import dev.pagetwin.checker.checkpoint.RecordFormat;
import dev.pagetwin.checker.search.PresetRow;
import dev.pagetwin.checker.search.longrun.LongRun;
import dev.pagetwin.checker.search.longrun.LongRunFile;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.spec.preset.Preset;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The directory that a long run is saved in. */
final class LongRuns {
    private static final String NAME = "run.json";

    private final Path directory;
    private final Path file;

    LongRuns(Path directory) {
        this.directory = directory;
        this.file = directory.resolve(NAME);
    }

    /** Loads the saved run, whose design, seed and presets must match, or starts a new one. */
    LongRun open(String design, long seed, List<Preset> presets) {
        Output.checkWritable(directory);
        List<String> names = presets.stream().map(Preset::name).toList();
        if (!Files.exists(file)) {
            return LongRun.begun(design, seed, names);
        }
        LongRun run = read();
        expect("the design", run.design(), design);
        expect("the seed", String.valueOf(run.seed()), String.valueOf(seed));
        List<String> saved = run.rows().stream().map(PresetRow::preset).toList();
        expect("the list of presets", String.join(", ", saved), String.join(", ", names));
        return run;
    }

    private LongRun read() {
        try {
            return LongRunFile.parse(RecordFormat.read(file, LongRunFile.MAX_BYTES));
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be read, " + Output.reason(e));
        } catch (FormatException e) {
            throw new BadInput(file + ": " + e.getMessage());
        }
    }

    private void expect(String what, String found, String expected) {
        if (!found.equals(expected)) {
            throw new BadInput(file + ": found a run where " + what + " is " + FormatException.shown(found)
                    + ", expected " + FormatException.shown(expected) + " as asked for");
        }
    }

    /** Saves the run atomically. */
    void save(LongRun run) throws IOException {
        AtomicFile.write(file, RecordFormat.withChecksum(LongRunFile.text(run)));
    }
}
