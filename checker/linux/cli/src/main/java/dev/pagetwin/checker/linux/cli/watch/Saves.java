package dev.pagetwin.checker.linux.cli.watch;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.setup.BuiltKernel;
import dev.pagetwin.checker.linux.series.kbuild.program.LocalHeaders;
import dev.pagetwin.checker.linux.series.kbuild.program.UserProgram;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Detects saved files for {@code run --watch}, which runs tests again whenever the user saves a test or changes the
 * kernel.
 *
 * <p>This class keeps a <em>stamp</em> of each file: its inode, size and change time. After any inotify event, it takes
 * all stamps again and compares them with the old stamps. So it does not matter whether an editor writes in place or
 * renames a copy. A kernel tree has too many source files for this method, so {@link TreeWatch} follows those.
 */
final class Saves implements AutoCloseable {
    /**
     * How long the files must stay unchanged before a save is reported. One save may consist of several writes, and a
     * git checkout of many.
     */
    private static final Duration QUIET_PERIOD = Duration.ofMillis(100);

    /**
     * Matches the files that count in a directory of patches: quilt's {@code series} file, and patches whose names do
     * not begin with a dot. Other files are ignored, since pagetwin may write its own output there.
     */
    private static final Pattern PATCH_FILE_NAME = Pattern.compile("series|[^.].*\\.(patch|diff|mbox|mbx|eml)(\\.gz)?");

    private final Watch.Inputs inputs;
    /** The inotify watches. */
    private final DirectoryEvents events = new DirectoryEvents();
    /** Watches the sources of the kernel tree. Null without {@code --tree}. */
    private final @Nullable TreeWatch treeWatch;

    /** The stamps from before the last run, so that a save during a run is noticed afterwards. */
    private Stamps stampsOfLastRun = new Stamps(Map.of(), Map.of());

    /** The tests that are new or changed, and the changed files of the kernel. */
    record Saved(List<Path> tests, SortedSet<Path> kernelFiles) {}

    /** A stamp for each test and each file of the kernel that exists. Every save of a file changes its stamp. */
    private record Stamps(Map<Path, String> tests, Map<Path, String> kernelFiles) {}

    Saves(Watch.Inputs inputs) {
        Path linux = inputs.tree();
        this.inputs = inputs;
        this.treeWatch = linux == null ? null : new TreeWatch(linux);
    }

    /** Takes the first stamps. Only later changes count as saves. */
    void start() {
        stampsOfLastRun = watchAndStampFiles();
    }

    /** All tests as of the last save. A directory among the inputs stands for the {@code .litmus} test files in it. */
    List<Path> tests() {
        return List.copyOf(stampsOfLastRun.tests().keySet());
    }

    /**
     * Waits until files have changed and then stayed the same for {@link #QUIET_PERIOD}. Returns null if the user
     * interrupts.
     */
    @Nullable
    Saved await(Stop stop) {
        SortedSet<Path> changedKernelFiles = new TreeSet<>();
        Stamps latest = stampsOfLastRun;
        while (!stop.shouldStop()) {
            LockSupport.parkNanos(QUIET_PERIOD.toNanos());
            List<Path> changedSources = treeWatch == null ? List.of() : treeWatch.takeChangedSources();
            changedKernelFiles.addAll(changedSources);
            Stamps beforePause = latest;
            if (!events.takeChangedPaths().isEmpty()) {
                latest = watchAndStampFiles();
            }
            boolean wasQuietDuringPause = changedSources.isEmpty() && latest.equals(beforePause);
            boolean hasChangedSinceLastRun = !changedKernelFiles.isEmpty() || !latest.equals(stampsOfLastRun);
            if (wasQuietDuringPause && hasChangedSinceLastRun) {
                changedKernelFiles.addAll(newOrChanged(stampsOfLastRun.kernelFiles(), latest.kernelFiles()));
                // The reverse comparison finds deleted files. Deleting a patch changes the kernel too.
                changedKernelFiles.addAll(newOrChanged(latest.kernelFiles(), stampsOfLastRun.kernelFiles()));
                List<Path> changedTests = newOrChanged(stampsOfLastRun.tests(), latest.tests());
                stampsOfLastRun = latest;
                // If the user has only deleted a test, there is nothing to run.
                if (!changedTests.isEmpty() || !changedKernelFiles.isEmpty()) {
                    return new Saved(changedTests, changedKernelFiles);
                }
            }
        }
        return null;
    }

    private static List<Path> newOrChanged(Map<Path, String> before, Map<Path, String> after) {
        List<Path> changed = new ArrayList<>();
        after.forEach((path, stamp) -> {
            if (!stamp.equals(before.get(path))) {
                changed.add(path);
            }
        });
        return changed;
    }

    /** Takes the stamps of all files. This also starts to watch any directory that is not watched yet. */
    private Stamps watchAndStampFiles() {
        Map<Path, String> tests = new LinkedHashMap<>();
        for (Path argument : inputs.tests()) {
            for (Path test : testsOf(CexFiles.resolveArgument(argument))) {
                String stamp = filesOf(test).stream().map(this::watchAndStamp).collect(Collectors.joining());
                // An empty stamp means that the test's files are missing, and the test is then left out. A missing
                // kernel selftest is kept, because the patch series may create it.
                boolean isSelftest = treeWatch != null && test.normalize().startsWith(UserProgram.SELFTESTS);
                if (!stamp.isEmpty() || isSelftest) {
                    tests.put(test, stamp);
                }
            }
        }
        Map<Path, String> kernelFiles = new HashMap<>();
        kernelFiles().forEach(file -> kernelFiles.put(file, watchAndStamp(file)));
        return new Stamps(tests, kernelFiles);
    }

    /** The tests that an argument names: itself, or for a directory its litmus tests. */
    private List<Path> testsOf(Path argument) {
        if (!Files.isDirectory(argument)) {
            return List.of(argument);
        }
        // Watch the parent too, in case the directory is replaced.
        events.watch(argument.resolve(".."));
        return events.watchAndListFilesBelow(argument).stream()
                .filter(file -> file.toString().endsWith(Litmus.EXTENSION))
                .sorted()
                .toList();
    }

    /**
     * Returns the files that a test is made from. A test is a file, or a command line that names programs. For a C
     * file, the result also has the headers that it includes. For a kernel selftest, it also has the selftest's C
     * source.
     */
    private static List<Path> filesOf(Path test) {
        List<Path> files = new ArrayList<>();
        for (Path file : UserProgram.filesIn(test.toString())) {
            files.add(file);
            if (file.toString().endsWith(".c")) {
                files.addAll(LocalHeaders.headersOf(file));
            } else if (file.toAbsolutePath().toString().contains(UserProgram.SELFTESTS)) {
                files.add(Path.of(file + ".c"));
            }
        }
        return files;
    }

    /**
     * The files that the kernel is made from, apart from the sources of a tree: git's HEAD, patches, configs and
     * images. With {@code --tree}, a directory among the inputs holds patches. Without it, a directory is a kernel's
     * build directory.
     */
    private List<Path> kernelFiles() {
        List<Path> files = new ArrayList<>(treeWatch == null ? List.of() : treeWatch.headFiles());
        for (Path path : inputs.kernelFiles()) {
            // A file named "series" is quilt's list of the patches that lie beside it.
            if (path.endsWith("series") && Files.isRegularFile(path)) {
                files.addAll(patchesBelow(Directories.parent(path)));
            } else if (!Files.isDirectory(path)) {
                files.add(path);
            } else if (treeWatch == null) {
                // In a build directory, watch only the kernel image.
                files.add(path.resolve(BuiltKernel.IMAGE_IN_BUILD_TREE));
            } else {
                files.addAll(patchesBelow(path));
            }
        }
        return files;
    }

    private List<Path> patchesBelow(Path directory) {
        return events.watchAndListFilesBelow(directory).stream()
                .filter(file -> PATCH_FILE_NAME.matcher(Directories.name(file)).matches())
                .toList();
    }

    /** Watches a file and, if it is a link, its target. Returns its stamp, which is empty if there is no file. */
    private String watchAndStamp(Path file) {
        events.watch(Directories.parent(file));
        try {
            events.watch(Directories.parent(file.toRealPath()));
            return Files.readAttributes(file, "unix:ino,size,ctime").toString();
        } catch (IOException missing) {
            return "";
        }
    }

    @Override
    public void close() {
        events.close();
        if (treeWatch != null) {
            treeWatch.close();
        }
    }
}
