package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A built kernel in pagetwin's cache. Its files never change.
 *
 * @param directory holds the Image, vmlinux, the config and related files, and any data that is later computed from
 *     them
 * @param sourceRoot the root of the kernel's source tree, as the debug information spells it
 * @param inputs the source files and headers that the compiler read for this kernel, relative to the source tree
 * @param notes remarks about the config for the user, such as the options that were switched on
 * @param compiled the number of files that this run had to compile to get the kernel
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

    /** Returns the addresses of kernel variables and the offsets of fields, which pagetwin's QEMU plugin needs. */
    public Layout layout() {
        return Layout.parse(Directories.readLatin1(directory.resolve("layout")));
    }

    /** Makes a path from the debug information relative to {@link #sourceRoot}. A path outside that root is kept. */
    public String relative(String file) {
        Path root = Path.of(sourceRoot).normalize();
        Path path = Path.of(file).normalize();
        return (path.startsWith(root) ? root.relativize(path) : path).toString();
    }

    /** The file that lists the compiler's warnings. */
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
