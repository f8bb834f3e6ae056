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
 * Confines a program with bubblewrap. It sees the system's programs and libraries, an empty {@code /tmp} and the paths
 * named here. It has no network, no home directory, no capabilities and none of the user's environment or processes.
 * CPU time, memory and disk space are not limited.
 *
 * @param bubblewrap the path of {@code bwrap}; empty if nothing is confined
 */
public record Sandbox(String bubblewrap, List<Path> readable, List<Path> writable) {
    public static final Sandbox NONE = of("");

    /** The program runs as PID 1. So all its children die when it ends, and its CPU time is accounted to us. */
    private static final List<String> ISOLATION_OPTIONS = words(
            "--unshare-all --as-pid-1 --die-with-parent --new-session --cap-drop ALL --dev /dev --proc /proc --tmpfs /tmp");

    private static final List<String> SYSTEM_PATHS =
            words("/usr /bin /sbin /lib /lib32 /lib64 /nix/store /etc/alternatives /etc/ld.so.cache");

    /**
     * The directories below PREFIX that a program in {@code PREFIX_DIRECTORIES/bin} needs. Other directories stay
     * hidden, because a PREFIX such as {@code ~/.local} also holds private files.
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
    public Sandbox reading(Path... paths) {
        return new Sandbox(bubblewrap, plus(readable, paths), writable);
    }

    public Sandbox writing(Path... directories) {
        return new Sandbox(bubblewrap, readable, plus(writable, directories));
    }

    private static List<Path> plus(List<Path> old, Path[] more) {
        return Stream.concat(old.stream(), Stream.of(more).map(Path::toAbsolutePath))
                .distinct()
                .toList();
    }

    /** Adds what a program needs to run, if it is installed outside the system's directories. */
    public Sandbox running(Path program) {
        // Expose the program's bin directory and its siblings such as lib, also for the target of a symlink. Skip a
        // directory that is visible anyway, or that contains the user's home.
        return reading(Stream.of(program, real(program))
                .map(Directories::parent)
                .flatMap(bin -> Stream.concat(
                        Stream.of(bin), PREFIX_DIRECTORIES.stream().map(bin::resolveSibling)))
                .filter(path -> SYSTEM_PATHS.stream().noneMatch(path::startsWith)
                        && !CacheRoot.home().startsWith(path))
                .toArray(Path[]::new));
    }

    private static Path real(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException absent) {
            return path;
        }
    }

    /** The command line that runs a command inside. The command may begin with {@code NAME=VALUE} words. */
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
        Path home = real(CacheRoot.home());
        // A home directory below /usr would be visible through the system's directories, so an empty tmpfs hides it.
        if (home.startsWith("/usr") && home.getNameCount() > 2 && Files.isDirectory(home)) {
            line.addAll(List.of("--tmpfs", home.toString()));
        }
        readable.forEach(path -> line.addAll(List.of("--ro-bind-try", path.toString(), path.toString())));
        writable.forEach(path -> line.addAll(List.of("--bind", path.toString(), path.toString())));
        line.addAll(List.of("--remount-ro", "/"));
        return line;
    }

    /** Kills a process that was started by {@link #wrap}, and waits until all of it has ended. Its pipes stay open. */
    public void kill(Process process) {
        if (process.isAlive()) {
            // Kill bubblewrap's child, the confined program, if there is one. Bubblewrap then exits by itself.
            List<ProcessHandle> inside = confines() ? process.children().toList() : List.of();
            (inside.isEmpty() ? List.of(process.toHandle()) : inside).forEach(ProcessHandle::destroyForcibly);
        }
        process.onExit().join();
    }
}
