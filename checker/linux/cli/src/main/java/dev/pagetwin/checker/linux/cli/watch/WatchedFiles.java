package dev.pagetwin.checker.linux.cli.watch;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.guest.setup.BuiltKernel;
import dev.pagetwin.checker.linux.series.kbuild.program.LocalHeaders;
import dev.pagetwin.checker.linux.series.kbuild.program.UserProgram;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Knows which files {@code run --watch} depends on, and takes a <em>stamp</em> of each: its inode, size and change
 * time. Every save changes the stamp, whether the editor writes in place or renames a copy. Taking stamps also puts
 * inotify watches on the files' directories, so that {@link #pollForChanges} can say when to take them again.
 */
final class WatchedFiles implements AutoCloseable {
    /**
     * Matches the files that count in a directory of patches: quilt's {@code series} file, and patches whose names do
     * not begin with a dot. Other files are ignored, since pagetwin may write its own output there.
     */
    private static final Pattern PATCH_FILE_NAME = Pattern.compile("series|[^.].*\\.(patch|diff|mbox|mbx|eml)(\\.gz)?");

    private final Watch.Inputs inputs;
    private final DirectoryEvents events = new DirectoryEvents();

    WatchedFiles(Watch.Inputs inputs) {
        this.inputs = inputs;
    }

    /** Empties inotify's queue. Returns whether anything has happened in a watched directory since the last call. */
    boolean pollForChanges() {
        return !events.takeChangedPaths().isEmpty();
    }

    /** Returns the stamp of each test, in the order of the command line. */
    Map<Path, String> stampTests() {
        Map<Path, String> tests = new LinkedHashMap<>();
        for (Path argument : inputs.tests()) {
            for (Path test : expandTestArgument(CexFiles.resolveArgument(argument))) {
                String stamp =
                        sourceFilesOf(test).stream().map(this::watchAndStamp).collect(Collectors.joining());
                // An empty stamp means that the test's files are missing, and the test is then left out. A missing
                // kernel selftest is kept, because the patch series may create it.
                boolean isSelftest = inputs.tree() != null && test.normalize().startsWith(UserProgram.SELFTESTS);
                if (!stamp.isEmpty() || isSelftest) {
                    tests.put(test, stamp);
                }
            }
        }
        return tests;
    }

    /** The tests that an argument names: itself, or for a directory its litmus tests. */
    private List<Path> expandTestArgument(Path argument) {
        if (!Files.isDirectory(argument)) {
            return List.of(argument);
        }
        // Watch the parent too, in case the directory is replaced.
        events.watch(argument.resolve(".."));
        return events.watchAndListFilesBelow(argument).stream()
                .filter(file -> CexFiles.hasSuffix(file, CexFiles.LITMUS))
                .sorted()
                .toList();
    }

    /**
     * Returns the files that a test is made from. For a C file, these include its local headers, and for a kernel
     * selftest, its C source.
     *
     * @param test an argument of {@code run}. Despite its type, this may be a whole command line, such as
     *     {@code "./stress --pages 4"}, of which only the program and the C files after it count
     */
    private static List<Path> sourceFilesOf(Path test) {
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
     * Returns the stamps of the patches, configs and images that the kernel is made from.
     *
     * @param gitHeadFiles the files that say which commit the tree has checked out. They are stamped too
     */
    Map<Path, String> stampKernelFiles(List<Path> gitHeadFiles) {
        List<Path> files = new ArrayList<>(gitHeadFiles);
        inputs.kernelFiles().forEach(argument -> files.addAll(expandKernelArgument(argument)));
        Map<Path, String> stamps = new HashMap<>();
        files.forEach(file -> stamps.put(file, watchAndStamp(file)));
        return stamps;
    }

    /** The files that a value of {@code --kernel}, {@code --patch} or {@code --config} stands for. */
    private List<Path> expandKernelArgument(Path argument) {
        // A file named "series" is quilt's list of the patches that lie beside it.
        if (argument.endsWith("series") && Files.isRegularFile(argument)) {
            return patchesBelow(Directories.parent(argument));
        }
        if (!Files.isDirectory(argument)) {
            return List.of(argument);
        }
        // With --tree, a directory holds patches. Without it, it is a build directory, in which only the image counts.
        return inputs.tree() != null
                ? patchesBelow(argument)
                : List.of(argument.resolve(BuiltKernel.IMAGE_IN_BUILD_TREE));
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
    }
}
