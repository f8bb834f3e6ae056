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
 * Deletes the half-written files that an interrupted make leaves among the object files of a workspace. They are newer
 * than their sources, so the next make would trust them.
 *
 * <p>A marker file exists while make runs. If a later run finds the marker, make was interrupted. All files that are
 * newer than the marker are then deleted, except finished objects. Files with visible damage are deleted in any case,
 * because a crash of the host or an older pagetwin leaves no marker. A repair may itself be interrupted.
 */
record BuildRecovery(Workspace workspace) {
    /**
     * Kconfig replaces the files here atomically. Their times tell make which options have changed, so they must stay.
     */
    private static final String KCONFIG_STAMPS = "include/config";

    /** Sets the marker. Call this before a program may write to the objects. */
    void beginWriting() throws IOException {
        if (Files.exists(marker())) {
            repair();
        }
        StateFiles.write(marker(), "");
    }

    /** Removes the marker. Call this only if the program has ended by itself. */
    void endWriting() throws IOException {
        Files.deleteIfExists(marker());
    }

    /**
     * Deletes the targets that cannot be trusted. If there are any, the record of the last build is dropped too, so
     * that the next build runs a whole make.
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
            if (target.file().equals(file) && isDamaged(target, buildCompleted)) {
                damaged.add(target);
            }
        }
        return damaged;
    }

    /** Whether a target is visibly incomplete. {@code buildCompleted} tells whether the last make reached its end. */
    private boolean isDamaged(KbuildTarget target, boolean buildCompleted) throws IOException {
        Path file = target.file();
        if (target.hasTruncatedCommandFile()) {
            return true;
        }
        if (target.isObject() || file.endsWith("vmlinux")) {
            return !ElfFile.isComplete(file);
        }
        // A completed build has used every file that it made, so they are intact. The Image is the exception, since no
        // later step reads it.
        if (buildCompleted && !file.endsWith(Make.IMAGE)) {
            return false;
        }
        // Some generated sources and archives have no .cmd file, so only their size shows damage. Files whose names
        // start with a dot are excluded, as they are timestamps and always empty.
        boolean needsContents =
                file.endsWith(Make.IMAGE) || Directories.name(file).matches("\\w.*\\.[ach]");
        return target.isNewerThanCommandFile() || (needsContents && Files.size(file) == 0);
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

    /** Whether a target is an object whose recipe ran to its last step, which writes the .cmd file. */
    private static boolean isFinishedObject(KbuildTarget target, boolean modversions) throws IOException {
        return target.isObject()
                && Files.isRegularFile(target.file())
                && Files.isRegularFile(target.commandFile())
                && !target.isNewerThanCommandFile()
                && !(modversions && target.lacksSymbolVersions());
    }
}
