package dev.pagetwin.checker.linux.search.campaign;

import dev.pagetwin.checker.common.host.AtomicFile;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Output;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Keeps a {@link Campaign}'s records in a directory that only the owner can read, since they may show security bugs.
 */
public final class Store {
    private static final int MAX_BYTES = 1 << 28;

    private final Path directory;
    private final int pageSize;
    private final Consumer<String> problems;
    private boolean writable = true;

    /** Each campaign has its own subdirectory of {@code parent}. A failure to write goes to {@code problems}. */
    public Store(Path parent, Campaign campaign, Consumer<String> problems) {
        this.directory = parent.resolve("search-" + campaign.digest());
        this.pageSize = campaign.kernel().pageSize();
        this.problems = problems;
    }

    /** Returns null if its file is missing or damaged, so that the work is done again. */
    public <T extends Record> @Nullable T read(String name, Class<T> type) {
        try {
            return Codec.decode(RecordFormat.read(directory.resolve(name), MAX_BYTES), type, pageSize);
        } catch (IOException | FormatException absentOrDamaged) {
            return null;
        }
    }

    /** Replaces the file atomically. After the first error, which is reported, nothing more is written. */
    public void write(String name, Record content) {
        try {
            if (writable) {
                Directories.createPrivate(directory);
                AtomicFile.write(directory.resolve(name), RecordFormat.withChecksum(Codec.encode(content)));
            }
        } catch (IOException e) {
            writable = false;
            problems.accept(directory + ": cannot be written, " + Output.reason(e));
        }
    }
}
