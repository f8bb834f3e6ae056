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
 * @param directory holds the files below, and whatever is derived from them
 * @param sourceRoot the directory that the debug information has in front of each path of the tree
 * @param inputs the source files and headers that the compiler read for this kernel, relative to the tree
 * @param notes what the summary has to say about the config, such as the options that were switched on
 * @param compiled the number of files that were compiled for this request
 */
public record Build(Path directory, String sourceRoot, Set<String> inputs, List<String> notes, int compiled) {
    public Path image() {
        return directory.resolve("Image");
    }

    /**
     * Returns the contents of the Image.
     *
     * @throws dev.pagetwin.checker.common.host.SetupException if the file cannot be read
     */
    public byte[] imageBytes() {
        return Directories.readBytes(image());
    }

    public Path vmlinux() {
        return directory.resolve("vmlinux");
    }

    public Layout layout() {
        return Layout.parse(Directories.readLatin1(directory.resolve("layout")));
    }

    /** Returns a path of the debug information relative to the tree, or unchanged if it lies outside. */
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

    /** Returns the kernel's release. The config's heading has it, so no boot is needed. */
    public String release() {
        Matcher heading = Pattern.compile("Linux/\\w+ (\\S+)").matcher(Directories.readLatin1(config()));
        return heading.find() ? String.valueOf(heading.group(1)) : "unknown";
    }
}
