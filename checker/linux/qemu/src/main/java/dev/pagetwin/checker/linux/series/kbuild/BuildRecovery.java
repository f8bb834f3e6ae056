package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.files.ElfFile;
import dev.pagetwin.checker.linux.series.kbuild.files.KbuildTarget;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Deletes the half-written files that an interrupted make leaves in the workspace, the directory in which kernels are
 * built. Such files are newer than their sources, so the next make would take them for up to date.
 *
 * <p>{@link #repair} finds them in two ways:
 *
 * <ul>
 *   <li>A marker file exists while make runs. If a later run finds the marker, make was interrupted. All files that are
 *       newer than the marker are then deleted, except for finished objects and Kconfig's stamp files.
 *   <li>Files with visible damage are deleted even without a marker. The marker may have been lost in a crash of the
 *       machine, and older versions of pagetwin wrote none.
 * </ul>
 *
 * <p>A <em>target</em> is a file that make produces. The last step of its recipe writes its {@code .cmd} file. The
 * workspace keeps the targets of several builds; its <em>active set</em> is the one in make's output directory.
 */
record BuildRecovery(Workspace workspace) {
    /**
     * The directory of Kconfig's stamp files, which {@link #repair} leaves alone. Its files are empty or replaced
     * atomically, so they are never half written. And make needs their times, to tell which options have changed.
     */
    private static final String KCONFIG_STAMPS = "include/config";

    /** Creates the marker. Call this before starting a program that writes to make's output directory. */
    void beginWriting() throws IOException {
        if (Files.exists(marker())) {
            repair();
        }
        StateFiles.write(marker(), "");
    }

    /** Removes the marker. Call this only if that program has ended without being interrupted. */
    void endWriting() throws IOException {
        Files.deleteIfExists(marker());
    }

    /**
     * Deletes the targets that may be half written. The marker is removed last, so the next run repeats an interrupted
     * repair.
     */
    void repair() throws IOException {
        List<Path> files = new ArrayList<>(Directories.filesBelow(workspace.objects()));
        Path stamps = workspace.objects().resolve(KCONFIG_STAMPS);
        files.removeIf(file -> file.startsWith(stamps));
        Set<KbuildTarget> untrusted = damagedTargets(files);
        if (Files.exists(marker())) {
            untrusted.addAll(unfinishedTargets(files));
        }
        if (!untrusted.isEmpty()) {
            // A build may take a shortcut: it replays the make commands that an earlier build recorded for a few
            // directories. That could miss the deleted targets, so make the next build walk all Makefiles.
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

    /** Returns the targets among these files that are visibly incomplete. */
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

    /** Whether a target is visibly incomplete. {@code buildCompleted} is {@link ObjectSet#hasCompleteBuild}. */
    private boolean isDamaged(KbuildTarget target, boolean buildCompleted) throws IOException {
        Path file = target.file();
        if (target.hasTruncatedCommandFile()) {
            return true;
        }
        if (target.isObject() || file.endsWith("vmlinux")) {
            return !ElfFile.isComplete(file);
        }
        // A later step of a completed build has read the file, so it is intact. But no step reads the final Image.
        if (buildCompleted && !file.endsWith(Make.IMAGE)) {
            return false;
        }
        // Some generated files have no .cmd file to compare with. We can only see whether they are empty.
        return target.isNewerThanCommandFile() || (mustNotBeEmpty(file) && Files.size(file) == 0);
    }

    /**
     * Whether a file is the Image, or a .a, .c or .h file. Names with a leading dot are timestamps, which are empty.
     */
    private static boolean mustNotBeEmpty(Path file) {
        return file.endsWith(Make.IMAGE) || Directories.name(file).matches("\\w.*\\.[ach]");
    }

    /** Returns the targets that were written after the marker, without the objects whose recipes have finished. */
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
     * Whether a target is an object whose recipe ran to its end, and so has written the .cmd file. With {@code
     * CONFIG_MODVERSIONS}, the recipe must also have appended the symbol versions to that file.
     */
    private static boolean isFinishedObject(KbuildTarget target, boolean modversions) throws IOException {
        return target.isObject()
                && Files.isRegularFile(target.file())
                && Files.isRegularFile(target.commandFile())
                && !target.isNewerThanCommandFile()
                && !(modversions && target.lacksSymbolVersions());
    }
}
