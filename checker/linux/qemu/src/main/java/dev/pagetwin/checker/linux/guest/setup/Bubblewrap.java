package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Fetches and tests bubblewrap ({@code bwrap}), the program that implements a {@link Sandbox}. */
final class Bubblewrap {
    static final String PROGRAM = "bwrap";

    /** Ubuntu's sysctl. If it is 1, only a program with an AppArmor profile can use user namespaces. */
    static final Path USER_NAMESPACE_SYSCTL = Path.of("/proc/sys/kernel/apparmor_restrict_unprivileged_userns");

    private Bubblewrap() {}

    /**
     * Returns advice for a host on which no bubblewrap works. An AppArmor profile is bound to a path, so a fetched
     * bubblewrap has none.
     */
    static String advice(Path restriction) {
        String profile = "AppArmor restricts user namespaces: as root, run apt-get install bubblewrap, and on Ubuntu"
                + " 24.04 also apt-get install apparmor-profiles && cp"
                + " /usr/share/apparmor/extra-profiles/bwrap-userns-restrict /etc/apparmor.d &&"
                + " systemctl reload apparmor; or, ";
        return (isSet(restriction) ? profile : "") + "if you trust the code under test, give --no-sandbox";
    }

    private static boolean isSet(Path sysctl) {
        try {
            return Files.readAllLines(sysctl).contains("1");
        } catch (IOException absent) {
            return false;
        }
    }

    /** Throws {@link SetupException} unless a confined shell can write one directory, and not its neighbours. */
    static Sandbox trial(Path program, Path scratch) {
        Sandbox sandbox = Sandbox.of(program.toString());
        Directories.withTemporary(scratch, directory -> {
            Path own = Files.createDirectory(directory.resolve("own"));
            Path input = Files.createDirectory(directory.resolve("input"));
            String script = "echo >../input/marker; echo >../marker; echo >marker";
            new Subprocess(sandbox.reading(input).writing(own).wrap(List.of("sh", "-c", script)))
                    .inDirectory(own)
                    .run(scratch, Duration.ofMinutes(1))
                    .outputOrThrow(program + ": ");
            if (!Directories.filesBelow(directory).equals(List.of(own.resolve("marker")))) {
                throw new SetupException(program + ": does not confine writes");
            }
        });
        return sandbox;
    }

    /** Deletes a fetched bubblewrap that does not work, since it would hide the one that the user installs next. */
    static void discard(Path directory) {
        try {
            Directories.delete(directory);
        } catch (IOException e) {
            throw Directories.cannotWrite(directory, e);
        }
    }

    static Apt.Fetched fetch(Apt apt, Path directory) {
        return apt.install(List.of("bubblewrap"), directory, (root, to) -> {
            new BundledPrograms(root).copyWithLibraries(List.of("usr/bin/" + PROGRAM), to);
            BundledPrograms.writeLauncher(to, PROGRAM, "");
        });
    }
}
