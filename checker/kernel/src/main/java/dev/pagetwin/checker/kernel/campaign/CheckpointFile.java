package dev.pagetwin.checker.kernel.campaign;

import dev.pagetwin.checker.cex.AtomicFile;
import dev.pagetwin.checker.checkpoint.FormatException;
import dev.pagetwin.checker.checkpoint.RecordFormat;
import dev.pagetwin.checker.host.Digest;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The file behind {@code --resume}, in {@link RecordFormat}. Every method may throw {@link BadInput}. */
public final class CheckpointFile {
    private static final int MAX_BYTES = 1 << 30;

    private final Path file;
    /** What the saved coverage and bugs are only valid for. */
    private final Map<String, String> subject = new LinkedHashMap<>();

    private record Content(Map<String, String> subject, Checkpoint checkpoint) {}

    public CheckpointFile(Path directory, Campaign campaign) {
        // A subdirectory can be made owner-only without changing the user's directory.
        file = directory.resolve("private").resolve("campaign");
        VmConfig base = campaign.base();
        subject.put("kernel", digest(campaign.vm().image()));
        subject.put("base kernel", base == null ? "none" : digest(base.image()));
        subject.put("--append", "'" + campaign.vm().parameters() + "'");
        subject.put("--set", campaign.vm().settings().toString());
        subject.put("executor and modules", digest(campaign.vm().initramfs()));
        subject.put("baseline", Digest.of(campaign.baseline().toString()));
    }

    private static String digest(Path input) {
        return Digest.of(bytes(input));
    }

    static byte[] bytes(Path input) {
        try {
            return Files.readAllBytes(input);
        } catch (IOException e) {
            throw new BadInput(input + ": cannot be read, " + Output.reason(e));
        }
    }

    /** Returns null if nothing is saved yet. {@code seed} is null if any will do. */
    public @Nullable Checkpoint read(@Nullable Long seed) {
        if (!Files.exists(file)) {
            return null;
        }
        Content saved;
        try {
            saved = Codec.decode(RecordFormat.read(file, MAX_BYTES), Content.class);
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be read, " + Output.reason(e));
        } catch (FormatException e) {
            throw new BadInput(file + ": " + e.getMessage());
        }
        subject.forEach((what, value) -> expect(what, saved.subject().getOrDefault(what, "none"), value));
        Checkpoint checkpoint = saved.checkpoint();
        if (seed != null) {
            expect("--seed", checkpoint.seeded() ? Long.toString(checkpoint.seed()) : "unset", seed.toString());
        }
        return checkpoint;
    }

    private void expect(String what, String found, String expected) {
        if (!found.equals(expected)) {
            throw new BadInput(
                    Output.oneLine(file + ": found a campaign with " + what + " " + found + ", expected " + expected));
        }
    }

    /** Replaces the file atomically. Only the owner can read it, since it may hold security bugs. */
    public void write(Checkpoint checkpoint) {
        String json = Codec.encode(new Content(subject, checkpoint));
        try {
            Directories.createPrivate(Directories.parent(file));
            AtomicFile.write(file, RecordFormat.withChecksum(json));
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be written, " + Output.reason(e));
        }
    }
}
