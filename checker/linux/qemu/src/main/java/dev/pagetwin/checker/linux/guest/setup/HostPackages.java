package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Subprocess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Finds programs on the host's PATH, and tells the user which packages to install for the missing ones. */
public final class HostPackages {
    /** The programs that a kernel build needs on the host. pagetwin does not fetch these. */
    public static final List<String> KBUILD =
            List.of("make", "gcc", "flex", "bison", "bc", "perl", "bash", "awk", "find", "setsid", "flock");

    /** The three maps below add single distributions. An unlisted program's package has the program's name. */
    private static final Map<String, String> EVERYWHERE = Map.of(
            "bwrap", "bubblewrap", "awk", "gawk", "find", "findutils", "setsid", "util-linux", "flock", "util-linux");

    private static final Map<String, String> DEBIAN = Map.of("cc", "gcc libc6-dev", "gcc", "gcc libc6-dev");
    private static final Map<String, String> FEDORA = Map.of("cc", "gcc", Compiler.PROGRAM, "gcc-aarch64-linux-gnu");
    private static final Map<String, String> ARCH = Map.of("cc", "gcc");

    private HostPackages() {}

    public static List<String> missing(List<String> programs) {
        return programs.stream()
                .filter(name -> Subprocess.findOnPath(name) == null)
                .toList();
    }

    static List<Path> findOnPath(List<String> names) {
        List<Path> programs = new ArrayList<>();
        for (String name : names) {
            Path program = Subprocess.findOnPath(name);
            if (program != null) {
                programs.add(program);
            }
        }
        return programs;
    }

    static String advice(List<String> programs) {
        String names = String.join(", ", programs)
                .replace(Qemu.PROGRAM, Qemu.PROGRAM + " (" + Qemu.OLDEST_MAJOR_VERSION + " or newer, with plugins)");
        String install = Apt.isAvailable()
                ? "apt-get install " + packages(programs, DEBIAN)
                : "dnf install " + packages(programs, FEDORA) + " (Fedora) or pacman -S " + packages(programs, ARCH)
                        + " (Arch)";
        return "found no working " + names + " on PATH; as root, run " + install;
    }

    private static String packages(List<String> programs, Map<String, String> distribution) {
        return programs.stream()
                .map(name -> distribution.getOrDefault(name, EVERYWHERE.getOrDefault(name, name)))
                .map(name -> name.replace("ld.lld", "lld"))
                .distinct()
                .collect(Collectors.joining(" "));
    }
}
