package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Suggestion;
import dev.pagetwin.checker.model.code.ClassFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Says why a class path lacks the class that the user has named. */
final class MissingClass {
    private MissingClass() {}

    static String explain(String className, List<Path> classpath) {
        List<String> classes = new ArrayList<>();
        for (Path entry : classpath) {
            try {
                classes.addAll(classesIn(entry));
            } catch (IOException e) {
                return entry + " is no readable jar (" + Output.reason(e) + "); give a jar or a directory of classes";
            }
        }
        String problem = "no such class on the class path " + classpath;
        for (Path entry : classpath) {
            if (isInsidePackage(entry, className)) {
                return entry + " is within its package; give the directory above that package";
            }
        }
        for (String name : classes) {
            boolean isInOtherPackage = simpleName(name).equals(simpleName(className)) && !name.equals(className);
            if (isInOtherPackage) {
                return problem + "; did you mean " + quoted(name) + "?";
            }
        }
        Path source = sourceOf(className, classpath);
        if (source != null) {
            return "there is only the source " + source + "; give that file to --design";
        }
        String similarName = Suggestion.closestName(
                simpleName(className),
                classes.stream().map(MissingClass::simpleName).toList());
        for (String name : classes) {
            if (simpleName(name).equals(similarName)) {
                return problem + "; did you mean " + quoted(name) + "?";
            }
        }
        return classpath.isEmpty() ? problem + "; see --classpath" : problem;
    }

    /** Whether the entry points too deep, such as {@code classes/com} for the class {@code com.arm.Pool}. */
    private static boolean isInsidePackage(Path entry, String className) {
        Path classFile = Path.of(className.replace('.', '/') + ".class");
        if (!Files.isDirectory(entry)) {
            return false;
        }
        for (Path file : ClassFiles.filesIn(entry, ".class")) {
            boolean isWantedClass = file.toAbsolutePath().normalize().endsWith(classFile);
            if (isWantedClass && entry.relativize(file).getNameCount() < classFile.getNameCount()) {
                return true;
            }
        }
        return false;
    }

    private static List<String> classesIn(Path entry) throws IOException {
        List<String> files;
        if (Files.isDirectory(entry)) {
            files = ClassFiles.filesIn(entry, ".class").stream()
                    .map(file -> entry.relativize(file).toString().replace(File.separatorChar, '/'))
                    .toList();
        } else {
            try (ZipFile jar = new ZipFile(entry.toFile())) {
                files = jar.stream().map(ZipEntry::getName).sorted().toList();
            }
        }
        return files.stream()
                .filter(file -> file.endsWith(".class"))
                .map(file -> file.replaceFirst("\\.class$", "").replace('/', '.'))
                .filter(name -> !UnchangedClasses.isShared(name))
                .toList();
    }

    private static @Nullable Path sourceOf(String className, List<Path> classpath) {
        // A nested class is in the file of its outermost class, so try each part of the name.
        List<String> fileNames =
                Stream.of(className.split("[.$]")).map(part -> part + ".java").toList();
        return classpath.stream()
                .filter(Files::isDirectory)
                .flatMap(directory -> ClassFiles.filesIn(directory, ".java").stream())
                .filter(file -> fileNames.contains(Directories.name(file)))
                .findFirst()
                .orElse(null);
    }

    private static String simpleName(String className) {
        return className.replaceFirst(".*[.$]", "");
    }

    /** Quotes the name of a nested class, since a shell would expand its dollar sign. */
    private static String quoted(String className) {
        return className.contains("$") ? "'" + className + "'" : className;
    }
}
