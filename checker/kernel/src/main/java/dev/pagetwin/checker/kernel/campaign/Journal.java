package dev.pagetwin.checker.kernel.campaign;

import dev.pagetwin.checker.cex.AtomicFile;
import dev.pagetwin.checker.checkpoint.FormatException;
import dev.pagetwin.checker.checkpoint.RecordFormat;
import dev.pagetwin.checker.host.Digest;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.kernel.explore.Engine;
import dev.pagetwin.checker.kernel.explore.Expansion;
import dev.pagetwin.checker.kernel.explore.Job;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.target.Output;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Keeps the result of each job of a breadth-first search in a file. A search plans its jobs by earlier results alone, so
 * it resumes by starting again. Only the owner can read the files, since they may hold security bugs.
 */
public final class Journal implements Engine {
    private static final int MAX_BYTES = 1 << 28;

    /** Another version of pagetwin may observe or judge otherwise. */
    private static final String VERSION = version();

    private final Path directory;
    private final Engine engine;
    private final Stop stop;
    private @Nullable String problem;
    private int reused;

    /**
     * @param campaign the kernels on which the engine runs. Those of another campaign get another subdirectory.
     */
    public Journal(Path parent, Campaign campaign, Engine engine, Stop stop) {
        VmConfig base = campaign.base();
        this.directory = parent.resolve("transitions-"
                + Digest.of(
                        VERSION,
                        identity(campaign.vm()),
                        base == null ? "" : identity(base),
                        campaign.kernel().missing().keySet().toString()));
        this.engine = engine;
        this.stop = stop;
    }

    private static String identity(VmConfig vm) {
        return Digest.of(
                Digest.of(CheckpointFile.bytes(vm.image())),
                Digest.of(CheckpointFile.bytes(vm.initramfs())),
                vm.host().qemuVersion().toString(),
                vm.parameters(),
                vm.settings().toString(),
                vm.marks().toString());
    }

    /** Of the jar. Classes in a directory have none. */
    private static String version() {
        try {
            CodeSource code = Journal.class.getProtectionDomain().getCodeSource();
            Path jar = Path.of(
                    code == null ? URI.create("file:/") : code.getLocation().toURI());
            return Files.isRegularFile(jar) ? Digest.of(CheckpointFile.bytes(jar)) : "";
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public Results run(List<Job> jobs) {
        List<Path> files = jobs.stream()
                .map(job -> directory.resolve(Digest.of(Codec.encode(job))))
                .toList();
        Map<Integer, Expansion> saved = new HashMap<>();
        List<Job> missing = new ArrayList<>();
        for (int i = 0; i < jobs.size(); i++) {
            Expansion expansion = read(files.get(i));
            if (expansion == null) {
                missing.add(jobs.get(i));
            } else {
                saved.put(i, expansion);
            }
        }
        Results fresh = engine.run(missing);
        return new Results() {
            private int next;

            @Override
            public Expansion next() {
                Path file = files.get(next);
                Expansion expansion = saved.remove(next++);
                reused += expansion == null ? 0 : expansion.steps().size();
                return expansion == null ? written(file, fresh.next()) : expansion;
            }

            @Override
            public void close() {
                fresh.close();
            }
        };
    }

    /** Null if the file is missing or damaged. Its job then runs again. */
    private static @Nullable Expansion read(Path file) {
        try {
            return Codec.decode(RecordFormat.read(file, MAX_BYTES), Expansion.class);
        } catch (IOException | FormatException absentOrDamaged) {
            return null;
        }
    }

    private Expansion written(Path file, Expansion expansion) {
        write(file, RecordFormat.withChecksum(Codec.encode(expansion)));
        return expansion;
    }

    private void write(Path file, byte[] content) {
        try {
            // A stop may have cut the work short.
            if (!stop.requested() && problem == null) {
                Directories.createPrivate(directory);
                AtomicFile.write(file, content);
            }
        } catch (IOException e) {
            problem = directory + ": cannot be written, " + Output.reason(e);
        }
    }

    /**
     * Whether these kernels pass a test that is no job. The test runs only if no pass was kept.
     *
     * @param test all that the answer depends on, besides the kernels
     */
    public boolean passes(String test, BooleanSupplier run) {
        Path file = directory.resolve(Digest.of(test) + ".passed");
        if (Files.exists(file)) {
            return true;
        }
        boolean passed = run.getAsBoolean();
        if (passed) {
            write(file, new byte[0]);
        }
        return passed;
    }

    /** The number of transitions that were read and not made. */
    public int reused() {
        return reused;
    }

    /** Why results were not kept, or null. */
    public @Nullable String problem() {
        return problem;
    }
}
