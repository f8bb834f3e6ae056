package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.QemuVersion;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmHost;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Downloads Debian's QEMU, and tests whether a QEMU is usable: it must store MTE tags and run the plugin. */
final class Qemu {
    /** QEMU 7.2 stores only one byte of MTE tags per page, and 10.0 is right. */
    static final int OLDEST_MAJOR_VERSION = QemuVersion.OLDEST.major();

    private static final Pattern VERSION = Pattern.compile("version (\\d+)(\\.\\d+)*");
    static final String PROGRAM = "qemu-system-aarch64";

    static final String TRIAL_IMAGE = "trial-image";

    private static final int TRIAL_MEGABYTES = 8;

    /** The first instruction calls the plugin. The other three make the PSCI call SYSTEM_OFF, which ends QEMU. */
    private static final List<Integer> TRIAL_INSTRUCTIONS = List.of(
            Protocol.HYPERCALL,
            0x52800100 /* mov w0, 8 */,
            0x72b08000 /* movk w0, 0x8400, lsl 16 */,
            0xd4000003 /* smc 0 */);

    private Qemu() {}

    static String version(Path program, Path scratch) {
        Subprocess.Result result = new Subprocess(program.toString(), "--version").run(scratch, Duration.ofMinutes(1));
        Matcher matcher = VERSION.matcher(result.out());
        if (!result.succeeded() || !matcher.find()) {
            throw new SetupException(program + ": found no version of QEMU, " + result.errorLine());
        }
        String version = matcher.group().replaceFirst("version ", "");
        if (QemuVersion.parse(version).major() < OLDEST_MAJOR_VERSION) {
            throw new SetupException(program + ": found QEMU " + version + ", expected " + OLDEST_MAJOR_VERSION
                    + " or newer: 7.2 stores one tag byte per page instead of one tag per granule");
        }
        // Only a build with plugin support lists "plugin" in "-d help".
        String logItems = new Subprocess(program.toString(), "-d", "help")
                .run(scratch, Duration.ofMinutes(1))
                .out();
        if (!logItems.contains("plugin")) {
            throw new SetupException(program + ": has no plugin support; build it with --enable-plugins");
        }
        return version;
    }

    static boolean isInstalled(Path scratch) {
        Path program = Subprocess.findOnPath(PROGRAM);
        try {
            return program != null && !version(program, scratch).isEmpty();
        } catch (SetupException unusable) {
            return false;
        }
    }

    /** @throws SetupException if QEMU or the plugin does not work */
    static void trial(VmHost host, Path scratch) throws IOException {
        VmConfig vm = new VmConfig(host, scratch.resolve(TRIAL_IMAGE), scratch.resolve("initramfs"), TRIAL_MEGABYTES);
        Files.write(vm.initramfs(), new byte[Integer.BYTES]);
        ByteBuffer code =
                ByteBuffer.allocate(TRIAL_INSTRUCTIONS.size() * Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        TRIAL_INSTRUCTIONS.forEach(code::putInt);
        Files.write(vm.image(), code.array());
        // The plugin reads from stdin when it starts, and zeros are valid input.
        List<String> command = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" </dev/zero", "sh"));
        command.addAll(vm.confinedCommand());
        // QEMU could not open /dev/stderr for the console, because stderr goes to a file outside the sandbox.
        command.replaceAll(word -> word.equals("file:/dev/stderr") ? "null" : word);
        Subprocess.Result result = new Subprocess(command).run(scratch, Duration.ofMinutes(1));
        // A working plugin prints a report of the executed code when QEMU ends, so the output must not be empty.
        if (!result.succeeded() || result.out().isEmpty()) {
            throw new SetupException(host.qemu() + ": does not run the plugin, " + result.errorLine());
        }
    }

    /** The link makes later runs use the user's QEMU. */
    static void linkIntoCache(Path program, Path directory) {
        Directories.replaceAtomically(directory, to -> Files.createSymbolicLink(to.resolve(PROGRAM), program));
    }

    static Apt.Fetched fetch(Apt apt, Path directory) {
        return apt.fetchWithDependencies(List.of("qemu-system-arm", "xz-utils"), directory, (root, to) -> {
            new BundledPrograms(root).copyWithLibraries(List.of("usr/bin/" + PROGRAM, "usr/bin/xz"), to);
            BundledPrograms.copyAll(root.resolve("usr/share/qemu"), to.resolve("share"));
            BundledPrograms.writeLauncher(to, PROGRAM, " -L \"$here/share\"");
            BundledPrograms.writeLauncher(to, "xz", "");
        });
    }
}
