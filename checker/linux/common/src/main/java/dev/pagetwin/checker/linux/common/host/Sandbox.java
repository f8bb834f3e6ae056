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
 * Confines a program with bubblewrap. It sees the system's programs and libraries, an empty {@code /tmp},
 * {@code readable}, {@code writable} and a few environment variables, but no network, home, capabilities or user's
 * processes. CPU time, memory and disk are not limited. An empty {@code bubblewrap} runs programs unconfined.
 */
public record Sandbox(String bubblewrap, List<Path> readable, List<Path> writable) {
    public static final Sandbox NONE = of("");

    /**
     * With {@code --as-pid-1}, all the program's children die when it ends, and its CPU time is accounted to pagetwin.
     */
    private static final List<String> ISOLATION_OPTIONS = words(
            "--unshare-all --as-pid-1 --die-with-parent --new-session --cap-drop ALL --dev /dev --proc /proc --tmpfs /tmp");

    private static final List<String> SYSTEM_PATHS =
            words("/usr /bin /sbin /lib /lib32 /lib64 /nix/store /etc/alternatives /etc/ld.so.cache");

    /**
     * For example, {@code ~/.local/bin/qemu} needs {@code ~/.local/lib}. The rest of a prefix may hold private files.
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

    /** Paths that do not exist are left out. */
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

    /** Exposes a program outside the system's directories, and also its target if it is a symbolic link. */
    public Sandbox withProgram(Path program) {
        return withReadable(Stream.of(program, real(program))
                .flatMap(Sandbox::directoriesNeededBy)
                .filter(Sandbox::shouldExpose)
                .toArray(Path[]::new));
    }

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

    /** The command may begin with {@code NAME=VALUE}. */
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
        // Hide a home such as /usr/home/USER, but not a system account's /usr/sbin, which has programs.
        boolean isDeepInUsr = home.startsWith("/usr") && home.getNameCount() > 2;
        if (isDeepInUsr && Files.isDirectory(home)) {
            line.addAll(List.of("--tmpfs", home.toString()));
        }
        readable.forEach(path -> line.addAll(List.of("--ro-bind-try", path.toString(), path.toString())));
        writable.forEach(path -> line.addAll(List.of("--bind", path.toString(), path.toString())));
        line.addAll(List.of("--remount-ro", "/"));
        return line;
    }

    /** Kills a process of {@link #wrap}, and waits for its end. Its pipes stay open. */
    public void kill(Process process) {
        if (process.isAlive()) {
            // If the confined program is killed, bubblewrap exits by itself.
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
