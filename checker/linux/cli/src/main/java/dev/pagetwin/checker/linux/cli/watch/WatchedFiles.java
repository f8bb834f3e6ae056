package dev.pagetwin.checker.linux.cli.watch;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.FileWatch;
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

/** Stamps the files of {@code run --watch}. Stamping also watches their directories, for {@link #pollForChanges}. */
final class WatchedFiles implements AutoCloseable {
    /** In a directory of patches, other files are ignored, since pagetwin may write its own output there. */
    private static final Pattern PATCH_FILE_NAME = Pattern.compile("series|[^.].*\\.(patch|diff|mbox|mbx|eml)(\\.gz)?");

    private final Watch.Inputs inputs;
    private final DirectoryEvents events = new DirectoryEvents();

    WatchedFiles(Watch.Inputs inputs) {
        this.inputs = inputs;
    }

    /** Whether anything has happened in a watched directory since the last call. */
    boolean pollForChanges() {
        return !events.takeChangedPaths().isEmpty();
    }

    Map<Path, String> stampTests() {
        Map<Path, String> tests = new LinkedHashMap<>();
        for (Path argument : inputs.tests()) {
            for (Path test : expandTestArgument(CexFiles.resolveArgument(argument))) {
                String stamp =
                        sourceFilesOf(test).stream().map(this::watchAndStamp).collect(Collectors.joining());
                // An empty stamp means a missing test. A missing selftest is kept, because the series may create it.
                boolean isSelftest = inputs.tree() != null && test.normalize().startsWith(UserProgram.SELFTESTS);
                if (!stamp.isEmpty() || isSelftest) {
                    tests.put(test, stamp);
                }
            }
        }
        return tests;
    }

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
     * Includes local headers and a selftest's source. {@code test} may be a command line, such as {@code ./stress
     * --pages 4}.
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

    Map<Path, String> stampKernelFiles(List<Path> gitHeadFiles) {
        List<Path> files = new ArrayList<>(gitHeadFiles);
        inputs.kernelFiles().forEach(argument -> files.addAll(expandKernelArgument(argument)));
        Map<Path, String> stamps = new HashMap<>();
        files.forEach(file -> stamps.put(file, watchAndStamp(file)));
        return stamps;
    }

    private List<Path> expandKernelArgument(Path argument) {
        // A file named "series" is quilt's list of the patches that lie beside it.
        if (argument.endsWith("series") && Files.isRegularFile(argument)) {
            return patchesBelow(Directories.parent(argument));
        }
        if (!Files.isDirectory(argument)) {
            return List.of(argument);
        }
        // With --tree, a directory holds patches. Otherwise it is a build directory, in which only the image counts.
        return inputs.tree() != null
                ? patchesBelow(argument)
                : List.of(argument.resolve(BuiltKernel.IMAGE_IN_BUILD_TREE));
    }

    private List<Path> patchesBelow(Path directory) {
        return events.watchAndListFilesBelow(directory).stream()
                .filter(file -> PATCH_FILE_NAME.matcher(Directories.name(file)).matches())
                .toList();
    }

    /** Watches a link's target too. The stamp is empty if there is no file. */
    private String watchAndStamp(Path file) {
        events.watch(Directories.parent(file));
        try {
            events.watch(Directories.parent(file.toRealPath()));
            return FileWatch.stampOf(file);
        } catch (IOException missing) {
            return "";
        }
    }

    @Override
    public void close() {
        events.close();
    }
}
