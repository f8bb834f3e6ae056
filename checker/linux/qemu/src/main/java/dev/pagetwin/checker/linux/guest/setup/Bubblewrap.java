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

/** Fetches and tests bubblewrap, the {@link Sandbox} that limits what the build of an untrusted kernel can write. */
final class Bubblewrap {
    static final String PROGRAM = "bwrap";

    /** Ubuntu's sysctl. If it is 1, only a program with an AppArmor profile can use user namespaces. */
    static final Path USER_NAMESPACE_SYSCTL = Path.of("/proc/sys/kernel/apparmor_restrict_unprivileged_userns");

    private Bubblewrap() {}

    /**
     * Where AppArmor restricts user namespaces, a fetched copy cannot work: a profile covers only the installed path.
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
     * A sandboxed shell writes to its own directory, a read-only one, and their parent. Only the first may work.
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

    /** Deletes a broken fetched copy, which would otherwise be preferred to one that the user installs. */
    static void discard(Path directory) {
        try {
            Directories.delete(directory);
        } catch (IOException e) {
            throw Directories.cannotWrite(directory, e);
        }
    }

    static Apt.Fetched fetch(Apt apt, Path directory) {
        return apt.fetchWithDependencies(List.of("bubblewrap"), directory, (unpacked, to) -> {
            new BundledPrograms(unpacked).copyWithLibraries(List.of("usr/bin/" + PROGRAM), to);
            BundledPrograms.writeLauncher(to, PROGRAM, /* options= */ "");
        });
    }
}
