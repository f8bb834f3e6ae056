package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Deletes the half-written files of an interrupted make, which the next make would take for up to date. A marker file
 * exists while make runs; files newer than a leftover marker are suspect. Visibly damaged files are deleted even
 * without a marker, which a crash of the machine may lose.
 */
record BuildRecovery(Workspace workspace) {
    /** Left alone: the stamps are never half written, and make needs their times to tell which options have changed. */
    private static final String KCONFIG_STAMPS = "include/config";

    private static final int MAGIC = 0x7f454c46;
    private static final int HEADER_BYTES = 64;
    private static final int EI_CLASS = 4;
    private static final int EI_DATA = 5;
    private static final int ELFCLASS64 = 2;
    private static final int ELFDATA2LSB = 1;

    /**
     * The offsets of {@code e_shoff} and {@code e_shentsize} in each class of file. {@code e_shnum} follows the latter.
     */
    private static final int SHOFF_32 = 32;

    private static final int SHOFF_64 = 40;
    private static final int SHENTSIZE_32 = 46;
    private static final int SHENTSIZE_64 = 58;

    /** Call this before starting a program that writes to make's output directory. */
    void beginWriting() throws IOException {
        if (Files.exists(marker())) {
            repair();
        }
        StateFiles.write(marker(), "");
    }

    /** Call this only if that program has ended without being interrupted. */
    void endWriting() throws IOException {
        Files.deleteIfExists(marker());
    }

    /** The marker is removed last, so the next run repeats an interrupted repair. */
    void repair() throws IOException {
        List<Path> files = new ArrayList<>(Directories.filesBelow(workspace.objects()));
        Path stamps = workspace.objects().resolve(KCONFIG_STAMPS);
        files.removeIf(file -> file.startsWith(stamps));
        Set<KbuildTarget> untrusted = damagedTargets(files);
        if (Files.exists(marker())) {
            untrusted.addAll(unfinishedTargets(files));
        }
        if (!untrusted.isEmpty()) {
            // Replaying the recorded make commands could miss the deleted targets, so the next build must walk all
            // Makefiles.
            workspace.activeSet().markBuildIncomplete();
            workspace.cache().discard(workspace.recordedSubMakes());
            for (KbuildTarget target : untrusted) {
                target.delete();
            }
        }
        endWriting();
    }

    private Path marker() throws IOException {
        return workspace.activeSet().file(ObjectSet.State.WRITING);
    }

    private Set<KbuildTarget> damagedTargets(List<Path> files) throws IOException {
        boolean buildCompleted = workspace.activeSet().hasCompleteBuild();
        Set<KbuildTarget> damaged = new HashSet<>();
        for (Path file : files) {
            KbuildTarget target = KbuildTarget.owning(file);
            // A file such as .rmap.o.cmd also belongs to the target rmap.o. Check each target only once.
            boolean isTargetItself = target.file().equals(file);
            if (isTargetItself && isDamaged(target, buildCompleted)) {
                damaged.add(target);
            }
        }
        return damaged;
    }

    private boolean isDamaged(KbuildTarget target, boolean buildCompleted) throws IOException {
        Path file = target.file();
        if (target.hasTruncatedCommandFile()) {
            return true;
        }
        if (target.isObject() || file.endsWith("vmlinux")) {
            return !isCompleteElfFile(file);
        }
        // A later step of a completed build has read the file, so it is intact. But no step reads the final Image.
        if (buildCompleted && !file.endsWith(Make.IMAGE)) {
            return false;
        }
        // Some generated files have no .cmd file to compare with. We can only see whether they are empty.
        return target.isNewerThanCommandFile() || (mustNotBeEmpty(file) && Files.size(file) == 0);
    }

    /** Names with a leading dot are timestamps, which are empty. */
    private static boolean mustNotBeEmpty(Path file) {
        return file.endsWith(Make.IMAGE) || Directories.name(file).matches("\\w.*\\.[ach]");
    }

    private Set<KbuildTarget> unfinishedTargets(List<Path> files) throws IOException {
        FileTime start = Files.getLastModifiedTime(marker());
        boolean modversions = StateFiles.read(workspace.config()).contains("CONFIG_MODVERSIONS=y");
        Set<KbuildTarget> unfinished = new HashSet<>();
        for (Path file : files) {
            KbuildTarget target = KbuildTarget.owning(file);
            if (Files.getLastModifiedTime(file).compareTo(start) >= 0 && !isFinishedObject(target, modversions)) {
                unfinished.add(target);
            }
        }
        return unfinished;
    }

    /**
     * A recipe writes the .cmd file last. With {@code CONFIG_MODVERSIONS}, it also appends the symbol versions to it.
     */
    private static boolean isFinishedObject(KbuildTarget target, boolean modversions) throws IOException {
        return target.isObject()
                && Files.isRegularFile(target.file())
                && Files.isRegularFile(target.commandFile())
                && !target.isNewerThanCommandFile()
                && !(modversions && target.lacksSymbolVersions());
    }

    /**
     * Recognises an ELF file whose writer was killed. Returns whether a file has an ELF header and its whole section
     * table, which binutils put at the end.
     *
     * @throws IOException if the file cannot be read
     */
    private static boolean isCompleteElfFile(Path file) throws IOException {
        ByteBuffer header;
        try (InputStream in = Files.newInputStream(file)) {
            header = ByteBuffer.wrap(in.readNBytes(HEADER_BYTES));
        }
        if (header.limit() < HEADER_BYTES || header.getInt(0) != MAGIC) {
            return false;
        }
        header.order(header.get(EI_DATA) == ELFDATA2LSB ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN);
        boolean is64Bit = header.get(EI_CLASS) == ELFCLASS64;
        long tableOffset = is64Bit ? header.getLong(SHOFF_64) : header.getInt(SHOFF_32);
        header.position(is64Bit ? SHENTSIZE_64 : SHENTSIZE_32);
        long entryBytes = header.getChar();
        long entries = header.getChar();
        return tableOffset + entries * entryBytes <= Files.size(file);
    }
}
