package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.design.trace.ProbedImplLoader;
import dev.pagetwin.checker.model.code.ClassFiles;
import dev.pagetwin.checker.model.design.DesignClasses;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/** The service through which the module {@code model} has a class loaded as a {@link UserDesign}. */
public final class UserDesignClasses implements DesignClasses {
    /** @throws DesignException if there is no such class, or it is not a design */
    @Override
    public Design load(String name, List<Path> classpath) throws DesignException {
        return UserDesign.load(name, classpath);
    }

    @Override
    public List<String> implClassesOfLastStep(String design, Bounds bounds, Compare compare, List<Op> ops) {
        return ProbedImplLoader.classesOfLastStep(design, bounds, compare, ops);
    }

    /**
     * Makes one zip archive, for the workers of a cluster. Entry n becomes {@code n.jar} or {@code n/}. A directory
     * gives only its class files, since it may be the user's home.
     *
     * @throws BadInput if an entry cannot be read
     */
    @Override
    public byte[] pack(List<Path> entries) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ZipOutputStream archive = new ZipOutputStream(bytes)) {
            for (int i = 0; i < entries.size(); i++) {
                if (Files.isDirectory(entries.get(i))) {
                    packClasses(entries.get(i), i + "/", archive);
                } else {
                    archive.putNextEntry(new ZipEntry(i + ".jar"));
                    Files.copy(entries.get(i), archive);
                }
            }
        } catch (IOException | UncheckedIOException e) {
            throw new BadInput("class path " + entries + ": cannot be sent to the workers, " + e.getMessage());
        }
        return bytes.toByteArray();
    }

    private static void packClasses(Path root, String prefix, ZipOutputStream archive) throws IOException {
        for (Path file : ClassFiles.filesIn(root, ".class")) {
            String name = root.relativize(file).toString().replace(File.separatorChar, '/');
            // Leave out the classes of pagetwin and Eclipse Collections, which the workers already have.
            if (!UnchangedClasses.isShared(name.replace('/', '.'))) {
                archive.putNextEntry(new ZipEntry(prefix + name));
                Files.copy(file, archive);
            }
        }
    }

    /**
     * Restores the jars and directories of {@link #pack} as temporary files, and returns them in their order.
     *
     * @throws IOException if they cannot be written
     */
    @Override
    public List<Path> unpack(byte[] packed) throws IOException {
        Path root = Files.createTempDirectory("pagetwin-design").toRealPath();
        Set<Path> entries = new LinkedHashSet<>();
        try (ZipInputStream archive = new ZipInputStream(new ByteArrayInputStream(packed))) {
            for (ZipEntry entry = archive.getNextEntry(); entry != null; entry = archive.getNextEntry()) {
                Path file = root.resolve(entry.getName()).normalize();
                if (!file.startsWith(root)) {
                    throw new IOException(entry.getName() + " is outside the class path");
                }
                Files.createDirectories(Objects.requireNonNullElse(file.getParent(), root));
                Files.copy(archive, file);
                Path jarOrDirectory = root.relativize(file).getName(0);
                entries.add(root.resolve(jarOrDirectory));
            }
        }
        try (Stream<Path> files = Files.walk(root)) {
            files.forEach(file -> file.toFile().deleteOnExit());
        }
        return List.copyOf(entries);
    }
}
