package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A built kernel in the cache. Its files never change.
 *
 * @param sourceRoot as the debug information spells it
 * @param inputs the sources and headers that the compiler read, relative to the tree
 * @param compiled the number of files that this run had to compile
 */
public record Build(Path directory, String sourceRoot, Set<String> inputs, List<String> notes, int compiled) {
    public Path image() {
        return directory.resolve("Image");
    }

    /** @throws dev.pagetwin.checker.common.host.SetupException if the file cannot be read */
    public byte[] imageBytes() {
        return Directories.readBytes(image());
    }

    public Path vmlinux() {
        return directory.resolve("vmlinux");
    }

    public Layout layout() {
        return Layout.parse(Directories.readLatin1(directory.resolve("layout")));
    }

    /** A path outside {@link #sourceRoot} is kept. */
    public String relative(String file) {
        Path root = Path.of(sourceRoot).normalize();
        Path path = Path.of(file).normalize();
        return (path.startsWith(root) ? root.relativize(path) : path).toString();
    }

    Path warnings() {
        return directory.resolve("warnings");
    }

    public Path config() {
        return directory.resolve("config");
    }

    /** Returns the kernel's release, from the config's heading: {@code Linux/arm64 6.12.0 Kernel Configuration}. */
    public String release() {
        Matcher heading = Pattern.compile("Linux/\\w+ (\\S+)").matcher(Directories.readLatin1(config()));
        return heading.find() ? String.valueOf(heading.group(1)) : "unknown";
    }
}
