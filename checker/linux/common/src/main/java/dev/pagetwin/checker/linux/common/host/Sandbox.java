package dev.pagetwin.checker.linux.common.host;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Confines a program with the Linux sandboxing tool bubblewrap. The program sees the system's programs and libraries,
 * an empty {@code /tmp}, and the paths in {@code readable} and {@code writable}. It has no network, no home directory
 * and no capabilities. It cannot see the user's processes, and inherits only a few environment variables. CPU time,
 * memory and disk space are not limited.
 *
 * @param bubblewrap the path of {@code bwrap}, or the empty string to run programs unconfined
 */
public record Sandbox(String bubblewrap, List<Path> readable, List<Path> writable) {
    public static final Sandbox NONE = of("");

    /**
     * The fixed options for bubblewrap. With {@code --as-pid-1}, all the program's children die when it ends, and its
     * CPU time is accounted to pagetwin.
     */
    private static final List<String> ISOLATION_OPTIONS = words(
            "--unshare-all --as-pid-1 --die-with-parent --new-session --cap-drop ALL --dev /dev --proc /proc --tmpfs /tmp");

    private static final List<String> SYSTEM_PATHS =
            words("/usr /bin /sbin /lib /lib32 /lib64 /nix/store /etc/alternatives /etc/ld.so.cache");

    /**
     * The directories that an installed program needs, relative to its installation prefix. For example,
     * {@code ~/.local/bin/qemu} needs {@code ~/.local/lib}. The rest of the prefix stays hidden, because it may hold
     * private files.
     */
    private static final List<String> PREFIX_DIRECTORIES =
            words("lib lib64 libexec include share/qemu share/bison aarch64-linux-gnu aarch64-none-linux-gnu");

    private static final List<String> INHERITED_VARIABLES = words("PATH LD_LIBRARY_PATH PKG_CONFIG_PATH");

    private static List<String> words(String text) {
        return List.of(text.split(" "));
    }

    public static Sandbox of(String bubblewrap) {
        return new Sandbox(bubblewrap, List.of(), List.of());
    }

    public boolean confines() {
        return !bubblewrap.isEmpty();
    }

    /** Returns a sandbox that can also read these paths. Paths that do not exist are left out. */
    public Sandbox withReadable(Path... paths) {
        return new Sandbox(bubblewrap, plus(readable, paths), writable);
    }

    public Sandbox withWritable(Path... directories) {
        return new Sandbox(bubblewrap, readable, plus(writable, directories));
    }

    private static List<Path> plus(List<Path> old, Path[] more) {
        return Stream.concat(old.stream(), Stream.of(more).map(Path::toAbsolutePath))
                .distinct()
                .toList();
    }

    /**
     * Returns a sandbox that can also run this program, even if it is installed outside the system's directories. If
     * the path is a symbolic link, the directories of both the link and its target become readable.
     */
    public Sandbox withProgram(Path program) {
        return withReadable(Stream.of(program, real(program))
                .flatMap(Sandbox::directoriesNeededBy)
                .filter(Sandbox::shouldExpose)
                .toArray(Path[]::new));
    }

    /** The program's own directory, such as {@code bin}, and the {@link #PREFIX_DIRECTORIES} beside it. */
    private static Stream<Path> directoriesNeededBy(Path program) {
        Path bin = Directories.parent(program);
        return Stream.concat(Stream.of(bin), PREFIX_DIRECTORIES.stream().map(bin::resolveSibling));
    }

    /** False for a directory that is visible anyway, and for a directory that contains the user's home. */
    private static boolean shouldExpose(Path directory) {
        boolean isVisibleAnyway = SYSTEM_PATHS.stream().anyMatch(directory::startsWith);
        return !isVisibleAnyway && !CacheRoot.userHome().startsWith(directory);
    }

    private static Path real(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException absent) {
            return path;
        }
    }

    /** Returns the command line that runs a command in the sandbox. The command may begin with {@code NAME=VALUE}. */
    public List<String> wrap(List<String> command) {
        List<String> line = confines() ? bubblewrapCommand() : new ArrayList<>();
        line.addAll(List.of("env", "-i", "LC_ALL=C"));
        for (String name : INHERITED_VARIABLES) {
            String value = Subprocess.getenv(name);
            if (value != null) {
                line.add(name + "=" + value);
            }
        }
        line.addAll(command);
        return line;
    }

    private List<String> bubblewrapCommand() {
        List<String> line = new ArrayList<>(List.of(bubblewrap));
        line.addAll(ISOLATION_OPTIONS);
        SYSTEM_PATHS.forEach(path -> line.addAll(List.of("--ro-bind-try", path, path)));
        Path home = real(CacheRoot.userHome());
        // A home such as /usr/home/USER would be visible as part of /usr, so cover it with an empty tmpfs. But some
        // system accounts have a home such as /usr/sbin, and covering that would hide the system's programs.
        boolean isDeepInUsr = home.startsWith("/usr") && home.getNameCount() > 2;
        if (isDeepInUsr && Files.isDirectory(home)) {
            line.addAll(List.of("--tmpfs", home.toString()));
        }
        readable.forEach(path -> line.addAll(List.of("--ro-bind-try", path.toString(), path.toString())));
        writable.forEach(path -> line.addAll(List.of("--bind", path.toString(), path.toString())));
        line.addAll(List.of("--remount-ro", "/"));
        return line;
    }

    /** Kills a process that runs a command line from {@link #wrap}, and waits for its end. Its pipes stay open. */
    public void kill(Process process) {
        if (process.isAlive()) {
            // Kill bubblewrap's child, the confined program, if there is one. Bubblewrap then exits by itself.
            List<ProcessHandle> confined = confines() ? process.children().toList() : List.of();
            if (confined.isEmpty()) {
                process.toHandle().destroyForcibly();
            } else {
                confined.forEach(ProcessHandle::destroyForcibly);
            }
        }
        process.onExit().join();
    }
}
