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

/**
 * Fetches and tests bubblewrap ({@code bwrap}). pagetwin uses that program as a {@link Sandbox}, which limits the files
 * that the build of an untrusted kernel can write.
 */
final class Bubblewrap {
    static final String PROGRAM = "bwrap";

    /** Ubuntu's sysctl. If it is 1, only a program with an AppArmor profile can use user namespaces. */
    static final Path USER_NAMESPACE_SYSCTL = Path.of("/proc/sys/kernel/apparmor_restrict_unprivileged_userns");

    private Bubblewrap() {}

    /**
     * Returns advice for a host on which bubblewrap does not work. If AppArmor restricts user namespaces, the advice is
     * to install the distribution's package. A copy that pagetwin has fetched cannot work there, because an AppArmor
     * profile applies only to the path of the installed program.
     *
     * @param restriction the path of the sysctl, normally {@link #USER_NAMESPACE_SYSCTL}
     */
    static String advice(Path restriction) {
        String appArmor = "AppArmor restricts user namespaces: as root, run apt-get install bubblewrap, and on Ubuntu"
                + " 24.04 also apt-get install apparmor-profiles && cp"
                + " /usr/share/apparmor/extra-profiles/bwrap-userns-restrict /etc/apparmor.d &&"
                + " systemctl reload apparmor; or, ";
        return (isSet(restriction) ? appArmor : "") + "if you trust the code under test, give --no-sandbox";
    }

    private static boolean isSet(Path sysctl) {
        try {
            return Files.readAllLines(sysctl).contains("1");
        } catch (IOException absent) {
            return false;
        }
    }

    /**
     * Tests the bubblewrap at {@code program}, and returns a sandbox that uses it. A shell in the sandbox tries to
     * create a file in its own directory, in a read-only directory, and in their parent. Only the first file may
     * appear.
     *
     * @throws SetupException if the test fails
     */
    static Sandbox trial(Path program, Path scratch) {
        Sandbox sandbox = Sandbox.of(program.toString());
        Directories.withTemporary(scratch, directory -> {
            Path own = Files.createDirectory(directory.resolve("own"));
            Path input = Files.createDirectory(directory.resolve("input"));
            String script = "echo >../input/marker; echo >../marker; echo >marker";
            new Subprocess(sandbox.withReadable(input).withWritable(own).wrap(List.of("sh", "-c", script)))
                    .inDirectory(own)
                    .run(scratch, Duration.ofMinutes(1))
                    .outputOrThrow(program + ": ");
            if (!Directories.filesBelow(directory).equals(List.of(own.resolve("marker")))) {
                throw new SetupException(program + ": does not confine writes");
            }
        });
        return sandbox;
    }

    /**
     * Deletes a fetched bubblewrap that does not work. Otherwise it would be preferred to one that the user installs.
     */
    static void discard(Path directory) {
        try {
            Directories.delete(directory);
        } catch (IOException e) {
            throw Directories.cannotWrite(directory, e);
        }
    }

    /** Downloads Debian's bubblewrap into a directory, with its libraries and a script that starts it. */
    static Apt.Fetched fetch(Apt apt, Path directory) {
        return apt.fetchWithDependencies(List.of("bubblewrap"), directory, (unpacked, to) -> {
            new BundledPrograms(unpacked).copyWithLibraries(List.of("usr/bin/" + PROGRAM), to);
            BundledPrograms.writeLauncher(to, PROGRAM, /* options= */ "");
        });
    }
}
